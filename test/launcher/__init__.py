"""Starts, calls and ends real nodes for the Python tests and the benchmarks. See "Tests in Python" in docs/developing.md."""

from launcher.calls import Response, request
from launcher.machine import ENVIRONMENT, Port, make_folder, spawn
from launcher.node import Node
from launcher.waiting import PATIENCE, Failure, interrupted, need, wait_for

__all__ = ["ENVIRONMENT", "PATIENCE", "Failure", "Node", "Port", "Response", "interrupted", "make_folder", "need", "request", "spawn", "wait_for"]
