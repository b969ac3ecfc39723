"""Signs a token as a backend does. It is valid for ten minutes unless the claims have "exp".

usage: sign_token.py PRIVATE_KEY KEY_NAME CLAIMS_AS_JSON
"""

import json
import sys
import time

from issuer import encode, run

key, name, given = sys.argv[1:]
is_rsa = b"modulus" in run("openssl", "pkey", "-in", key, "-noout", "-text")
header = {"alg": "RS256" if is_rsa else "ES256", "kid": name}
claims = {"exp": int(time.time()) + 600} | json.loads(given)
text = ".".join(encode(json.dumps(part).encode()) for part in (header, claims))
signature = run("openssl", "dgst", "-sha256", "-sign", key, data=text.encode())
if not is_rsa:  # JWS wants the two numbers without their DER.
    lines = run("openssl", "asn1parse", "-inform", "DER", data=signature).decode().splitlines()[1:]
    signature = b"".join(int(line.rpartition(":")[2], 16).to_bytes(32) for line in lines)
print(f"{text}.{encode(signature)}")
