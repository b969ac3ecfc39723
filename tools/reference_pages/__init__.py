"""One module for each page of docs/reference that tools/references.py writes."""
