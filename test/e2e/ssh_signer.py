#!/usr/bin/env python3
"""A `gpg.ssh.program` that makes the signatures which ssh-keygen makes only with a security key, or not at all.

usage: ssh_signer.py new KIND FILE               writes FILE and FILE.pub
       ssh_signer.py -Y sign -n git -f FILE TEXT   writes TEXT.sig"""

import base64
import hashlib
import sys
from pathlib import Path

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa, utils

APPLICATION = b"ssh:"
FLAGS_AND_COUNTER = b"\1\0\0\0\7"
RSA_HASHES = {"rsa-sha2-256": hashes.SHA256(), "ssh-rsa": hashes.SHA1()}


def strings(*parts):
    return b"".join(len(part).to_bytes(4) + part for part in parts)


def number(value):
    return value.to_bytes(value.bit_length() // 8 + 1)


def public_key(kind, key):
    name, blob = key.public_key().public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH).split()
    fields = base64.b64decode(blob)[4 + len(name) :]
    return (name, strings(name) + fields) if kind in RSA_HASHES else (kind.encode(), strings(kind.encode()) + fields + strings(APPLICATION))


def create(kind, file):
    if kind in RSA_HASHES:
        key = rsa.generate_private_key(65537, 2048)
    else:
        key = ed25519.Ed25519PrivateKey.generate() if "ed25519" in kind else ec.generate_private_key(ec.SECP256R1())
    secret = key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    Path(file).write_text(f"{kind}\n{secret.decode()}")
    name, blob = public_key(kind, key)
    Path(f"{file}.pub").write_bytes(name + b" " + base64.b64encode(blob) + b"\n")


def sign(kind, key, data):
    if kind in RSA_HASHES:
        return strings(kind.encode(), key.sign(data, padding.PKCS1v15(), RSA_HASHES[kind]))
    data = hashlib.sha256(APPLICATION).digest() + FLAGS_AND_COUNTER + hashlib.sha256(data).digest()
    value = key.sign(data) if "ed25519" in kind else strings(*map(number, utils.decode_dss_signature(key.sign(data, ec.ECDSA(hashes.SHA256())))))
    return strings(kind.encode(), value) + FLAGS_AND_COUNTER


def sign_file(key_file, file):
    kind, _, secret = Path(key_file).read_text().partition("\n")
    key = serialization.load_pem_private_key(secret.encode(), None)
    purpose = strings(b"git", b"", b"sha256")
    value = sign(kind, key, b"SSHSIG" + purpose + strings(hashlib.sha256(Path(file).read_bytes()).digest()))
    body = base64.encodebytes(b"SSHSIG\0\0\0\1" + strings(public_key(kind, key)[1]) + purpose + strings(value))
    Path(f"{file}.sig").write_bytes(b"-----BEGIN SSH SIGNATURE-----\n" + body + b"-----END SSH SIGNATURE-----\n")


if sys.argv[1] == "new":
    create(*sys.argv[2:])
else:
    sign_file(sys.argv[sys.argv.index("-f") + 1], sys.argv[-1])
