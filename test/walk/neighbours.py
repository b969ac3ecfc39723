"""One server for all that nodes call: GitLab's internal API, an OpenID Connect provider, and a webhook that fails."""

import http.server
import json
import threading
import time
import urllib.parse

from jwcrypto import jwk, jwt


class Neighbours(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.key = jwk.JWK.generate(kty="EC", crv="P-256", kid="walk")
        self.more_claims = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def identity_token(self, code):
        """The code is PERSON.NONCE."""
        person, _, nonce = code.partition(".")
        now = int(time.time())
        claims = {"iss": self.url, "aud": "quorate", "sub": person, "preferred_username": person, "nonce": nonce, "iat": now, "exp": now + 3600}
        token = jwt.JWT(header={"alg": "ES256", "kid": "walk"}, claims=claims | self.more_claims)
        token.make_signed_token(self.key)
        return token.serialize()

    def handle_error(self, *_):
        """Nodes are killed within requests."""


class Handler(http.server.BaseHTTPRequestHandler):
    disable_nagle_algorithm = True

    def do_GET(self):
        url = self.server.url
        if self.path == "/keys":
            self.answer({"keys": [self.server.key.export_public(as_dict=True)]})
        elif self.path == "/.well-known/openid-configuration":
            self.answer({"issuer": url, "authorization_endpoint": f"{url}/authorize", "token_endpoint": f"{url}/token", "jwks_uri": f"{url}/keys"})
        else:
            self.answer({"gitlab_version": "18.9.0", "redis": True})

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.path == "/token":
            self.answer({"id_token": self.server.identity_token(urllib.parse.parse_qs(body)["code"][0])})
        elif self.path == "/webhook":
            self.answer({}, 503)
        else:
            self.answer({"status": True, "reference_counter_increased": True, "reference_counter_decreased": True})

    def answer(self, content, status=200):
        body = json.dumps(content).encode()
        self.send_response_only(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        if status != 200:  # A retry would change the state that a sample observes.
            self.send_header("Retry-After", "3600")
        self.end_headers()
        self.wfile.write(body)
