#!/usr/bin/env python3
"""Has another node lead each partition, several times a second, until the node behind the socket ends.

usage: move_leaders.py ADMIN_SOCKET PID      prints a line for each change of a leader that it has seen
"""
import http.client
import json
import os
import random
import socket
import sys
import time


def ask(method, path, body=None):
    connection = http.client.HTTPConnection("localhost")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.connect(sys.argv[1])
        connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
        return connection.getresponse().read()


def main():
    leaders = {}
    while os.path.exists(f"/proc/{sys.argv[2]}"):
        partitions = json.loads(ask("GET", "/api/v1/cluster")).get("partitions", [])
        for partition in random.sample(partitions, min(4, len(partitions))):
            number, leader = partition["id"], partition["leader"]
            if leader and leaders.setdefault(number, leader) != leader:
                print(f"node {leader} leads partition {number}", flush=True)
                leaders[number] = leader
            if others := [voter for voter in partition["voters"] if voter != leader]:
                ask("POST", "/api/v1/cluster/leader", {"partition": number, "node": random.choice(others)})
        time.sleep(0.3)


while os.path.exists(f"/proc/{sys.argv[2]}"):
    try:
        main()
    except (OSError, http.client.HTTPException):
        time.sleep(0.1)
