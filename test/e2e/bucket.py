"""Runs an S3 service on loopback that checks signatures, with a bucket `backups` that has object lock.

usage: bucket.py CREDENTIALS ENDPOINT    writes these two files, then serves until it is ended

While the file ENDPOINT.refuses exists, each download of a pack is refused.
"""

import os
import sys
import threading

os.environ["INITIAL_NO_AUTH_ACTION_COUNT"] = "4"  # The calls below. Before the import.

import boto3
from moto.server import ThreadedMotoServer


def refuse_packs_on_request(server: ThreadedMotoServer, trigger: str) -> None:
    listening = server._server
    assert listening is not None
    serve = listening.app

    def front(request, respond):
        if request["REQUEST_METHOD"] == "GET" and request["PATH_INFO"].endswith(".pack") and os.path.exists(trigger):
            respond("403 Forbidden", [])
            return [b"<Error><Code>AccessDenied</Code></Error>"]
        return serve(request, respond)

    listening.app = front


def main() -> None:
    credentials, endpoint = sys.argv[1:]
    server = ThreadedMotoServer(ip_address="127.0.0.1", port=0, verbose=False)
    server.start()
    refuse_packs_on_request(server, endpoint + ".refuses")
    host, port = server.get_host_and_port()
    url = f"http://{host}:{port}"

    def client(service: str):
        return boto3.client(service, endpoint_url=url, region_name="us-east-1", aws_access_key_id="x", aws_secret_access_key="x")

    client("s3").create_bucket(Bucket="backups", ObjectLockEnabledForBucket=True)
    iam = client("iam")
    iam.create_user(UserName="quorate")
    policy = '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}'
    iam.put_user_policy(UserName="quorate", PolicyName="all", PolicyDocument=policy)
    key = iam.create_access_key(UserName="quorate")["AccessKey"]
    with open(credentials, "w", encoding="ascii") as file:
        file.write(f"[default]\naws_access_key_id = {key['AccessKeyId']}\n")
        file.write(f"aws_secret_access_key = {key['SecretAccessKey']}\n")
    with open(endpoint, "w", encoding="ascii") as file:
        file.write(url)
    threading.Event().wait()


main()
