#!/usr/bin/env python3
"""Runs the OpenID Connect provider of the package django-oauth-toolkit on loopback.

usage: provider.py FOLDER CERTIFICATE KEY REDIRECT_URI...

FOLDER/secret has the client's secret, and FOLDER/person the claims of the person who is logged in.
FOLDER/issuer appears when it serves.
"""

import json
import secrets
import ssl
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import django
from django.conf import settings
from django.core.management import call_command
from django.core.servers.basehttp import ThreadedWSGIServer, WSGIRequestHandler
from django.core.wsgi import get_wsgi_application
from django.urls import include, path
from django.utils import timezone
from jwcrypto.jwk import JWK

folder = Path(sys.argv[1])
settings.configure(
    SECRET_KEY=secrets.token_hex(),
    ALLOWED_HOSTS=["127.0.0.1"],
    USE_TZ=True,
    TIME_ZONE="UTC",
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "oauth2_provider"],
    MIGRATION_MODULES=dict.fromkeys(["auth", "contenttypes", "oauth2_provider"]),
    # CommonMiddleware sets Content-Length. Without that, curl 8 takes the end of the connection for a truncation.
    MIDDLEWARE=["django.middleware.common.CommonMiddleware", f"{__name__}.log_in"],
    PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": str(folder / "db")}},
    OAUTH2_PROVIDER={
        "OIDC_ENABLED": True,
        "PKCE_REQUIRED": True,
        "OIDC_RSA_PRIVATE_KEY": JWK.generate(kty="RSA", size=2048).export_to_pem(private_key=True, password=None).decode(),
        "SCOPES": {"openid": "", "profile": "", "email": ""},
        "OAUTH2_VALIDATOR_CLASS": f"{__name__}.Claims",
    },
)
django.setup()

# These modules need the settings.
from django.contrib.auth.models import User  # noqa: E402
from oauth2_provider.models import Application  # noqa: E402
from oauth2_provider.oauth2_validators import OAuth2Validator  # noqa: E402


class Claims(OAuth2Validator):
    """Reports the groups only at the userinfo endpoint."""

    oidc_claim_scope = None

    def get_userinfo_claims(self, request: Any) -> dict[str, Any]:
        return json.loads((folder / "person").read_text())

    def get_additional_claims(self, request: Any) -> dict[str, Any]:
        return {name: value for name, value in self.get_userinfo_claims(request).items() if name != "groups"}


def log_in(respond: Callable[[Any], Any]) -> Callable[[Any], Any]:
    def handle(request: Any) -> Any:
        request.user = User.objects.get()
        return respond(request)

    return handle


def main() -> None:
    call_command("migrate", run_syncdb=True, verbosity=0)
    User.objects.create(username="person", last_login=timezone.now())
    Application.objects.create(
        client_id="quorate",
        client_secret=(folder / "secret").read_text().strip(),
        client_type="confidential",
        authorization_grant_type="authorization-code",
        redirect_uris=" ".join(sys.argv[4:]),
        algorithm="RS256",
        skip_authorization=True,
    )
    server = ThreadedWSGIServer(("127.0.0.1", 0), WSGIRequestHandler)
    server.set_app(get_wsgi_application())
    server.base_environ["HTTPS"] = "on"
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[2], sys.argv[3])
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    (folder / "issuer").write_text(f"https://127.0.0.1:{server.server_port}/o")
    server.serve_forever()


urlpatterns = [path("o/", include("oauth2_provider.urls"))]
main()
