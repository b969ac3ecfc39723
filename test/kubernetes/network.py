"""The network of the pods, in one address family, and its name server."""

import itertools
import socket
import struct
import threading
import time
from ipaddress import ip_address, ip_network
from pathlib import Path

from machine import run

DOMAIN = "svc.cluster.local"


class Network:
    """Routes between the pods through the test's own namespace. No address is used twice, and a former one drops all packets."""

    def __init__(self, ipv6: bool) -> None:
        self.pods = ip_network("fd07::/64" if ipv6 else "10.7.0.0/16")
        self.services = "fd08::/112" if ipv6 else "10.8.0.0/24"
        self.gateway = str(self.pods[1])
        self._numbers = itertools.count(10)
        run("ip", "-batch", "-", given=f"link set lo up\naddress add {self.gateway} dev lo\nroute add blackhole {self.pods}\n")
        settings = {"ipv6/conf/all/forwarding": "1", "ipv6/conf/default/accept_dad": "0"} if ipv6 else {"ipv4/ip_forward": "1"}
        for name, value in settings.items():
            Path("/proc/sys/net", name).write_text(value)

    def connect(self) -> tuple[str, str]:
        """Returns the name of a new network namespace, and its address."""
        number = next(self._numbers)
        name, address = f"pod{number}", str(self.pods[number])
        at_once = "nodad" if self.pods.version == 6 else ""
        outside = [f"netns add {name}", f"link add {name} type veth peer eth0 netns {name}", f"address add {self.gateway} dev {name} {at_once}"]
        outside += [f"link set {name} up", f"route add {address} dev {name}"]
        inside = ["link set lo up", "link set eth0 up", f"address add {address} dev eth0 {at_once}", f"route add {self.gateway} dev eth0"]
        inside += [f"route add {self.pods} via {self.gateway}"]
        run("ip", "-batch", "-", given="\n".join(outside) + "\n")
        run("ip", "-netns", name, "-batch", "-", given="\n".join(inside) + "\n")
        return name, address

    def disconnect(self, name: str) -> None:
        run("ip", "-batch", "-", given=f"link delete {name}\nnetns delete {name}\n")


class NameServer:
    """Answers for the endpoints of Services. Only pods get stale answers, and other hosts always find them."""

    def __init__(self, address: str) -> None:
        self.endpoints: dict[str, dict[str, str]] = {}  # For each name, the addresses of its pods. Always replaced as a whole.
        self.aliases: dict[str, str] = {}
        self._hosts = {f"kubernetes.default.{DOMAIN}": address}
        self._stale: dict[str, tuple[dict[str, dict[str, str]], float]] = {}  # For each pod, the former endpoints and their end.
        self._socket = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.bind((address, 53))
        threading.Thread(target=self._serve, daemon=True).start()

    def add_host(self, name: str, address: str) -> None:
        self._hosts = self._hosts | {name: address}

    def freeze(self, pod: str) -> None:
        """Keeps the present records of the pod until thaw()."""
        self._stale = self._stale | {pod: (self.endpoints, float("inf"))}

    def thaw(self, pod: str, after_seconds: float) -> None:
        self._stale = self._stale | {pod: (self._stale[pod][0], time.monotonic() + after_seconds)}

    def _addresses(self, name: str, client: str) -> list[str]:
        if name in self._hosts:
            return [self._hosts[name]]
        name = self.aliases.get(name, name)
        pods = dict(self.endpoints.get(name, {}))
        for pod, (former, end) in self._stale.items():
            if client not in self._hosts.values() and time.monotonic() < end and pod in former.get(name, {}):
                pods[pod] = former[name][pod]
        return list(pods.values())

    def _serve(self) -> None:
        while True:
            query, client = self._socket.recvfrom(1500)
            try:
                self._socket.sendto(self._answer(query, client[0]), client)
            except OSError:  # The pod is gone.
                continue

    def _answer(self, query: bytes, client: str) -> bytes:
        end, labels = 12, []
        while length := query[end]:
            labels.append(query[end + 1 : end + 1 + length].decode().lower())
            end += 1 + length
        (kind,) = struct.unpack_from("!H", query, end + 1)
        known = [ip_address(address).packed for address in self._addresses(".".join(labels), client)]
        found = [address for address in known if len(address) == {1: 4, 28: 16}.get(kind)]
        header = query[:2] + struct.pack("!5H", 0x8580 if known else 0x8583, 1, len(found), 0, 0)
        return header + query[12 : end + 5] + b"".join(struct.pack("!3HIH", 0xC00C, kind, 1, 30, len(one)) + one for one in found)


def with_port(address: str, port: int) -> str:
    return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"
