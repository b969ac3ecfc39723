"""What LFS files cost three nodes that keep them in a bucket. MinIO is the bucket, and shares this machine."""

import concurrent.futures
import hashlib
import json
import os
import pathlib
import subprocess
import urllib.request

import launcher
from lfs import file_url, make_file, transfer
from measure import Bench
from nodes import Cluster, Node, wait_until
from servers import Server

CACHE_BYTES = 256 << 20
SECRET = "benchmark"


class Minio(Server):
    def __init__(self, program: pathlib.Path, folder: pathlib.Path) -> None:
        self.name = "minio"
        (folder / "data/assets").mkdir(parents=True)
        self.port = launcher.Port()
        self.url = f"http://{self.port.address}"
        credentials = folder / "credentials"
        credentials.write_text(f"aws_access_key_id = {SECRET}\naws_secret_access_key = {SECRET}\n")
        self.table = f'[lfs]\ntarget = "s3://assets/git"\ns3_endpoint = "{self.url}"\ns3_credentials = "{credentials}"\ncache_bytes = {CACHE_BYTES}\n'
        variables = {"MINIO_ROOT_USER": SECRET, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", "HOME": str(folder)}
        with (folder / "log").open("w") as log:
            self.process = subprocess.Popen(
                [program, "server", "--address", self.port.address, folder / "data"], env=variables, stdout=log, stderr=log
            )
        self.wait("/minio/health/cluster")


def upload(node: Node, size: int) -> str:
    """Returns the id."""
    content = os.urandom(size)
    digest = hashlib.sha256(content).hexdigest()
    urllib.request.urlopen(urllib.request.Request(file_url(node, "art", digest), content, method="PUT")).read()
    return digest


def lfs_bytes(node: Node) -> int:
    return sum(path.stat().st_size for path in node.folder.glob("data/partitions/*/lfs/??/*"))


def wait_moved(cluster: Cluster) -> None:
    def has_moved() -> bool:
        status = json.load(urllib.request.urlopen(cluster.nodes[0].url + "/api/v1/lfs/bucket"))
        return status["files_on_disks"] == 0 and not any(any(node.folder.glob("data/partitions/*/lfs/??/*")) for node in cluster.nodes)

    wait_until(has_moved, "the files are in the bucket", deadline=1200, interval=0.1)


def cached_download_row(bench: Bench, cluster: Cluster, plain: Cluster, size: int) -> None:
    urls = [file_url(one.nodes[0], "art", upload(one.nodes[0], size)) for one in (cluster, plain)]
    wait_moved(cluster)
    transfer([cluster.nodes[0]], urls[0])
    seconds = [0.0, 0.0]
    for _ in range(10 * bench.rounds):
        for i, one in enumerate((cluster, plain)):
            before = one.nodes[0].cpu_seconds()
            transfer([one.nodes[0]], urls[i])
            seconds[i] += one.nodes[0].cpu_seconds() - before
    value = seconds[0] / seconds[1]
    bench.row("a cached download, against one from the disk: processor time", f"{value:.2f}x", "<= 1.1x", "", value <= 1.1)


def peak_of_file(cluster: Cluster, path: pathlib.Path, megabytes: int) -> int:
    """Returns the most memory that a node has had up to the end of an upload, a move and a download."""
    url = file_url(cluster.nodes[0], "art", make_file(path, megabytes))
    transfer([*cluster.nodes], "--upload-file", str(path), url)
    path.unlink()
    wait_moved(cluster)
    transfer([*cluster.nodes], url)
    lines = [line for node in cluster.nodes for line in pathlib.Path(f"/proc/{node.process.pid}/status").read_text().splitlines()]
    return max(int(line.split()[1]) * 1024 for line in lines if line.startswith("VmHWM:"))


def disk_row(bench: Bench, cluster: Cluster, megabytes: int, files: int) -> None:
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda _: upload(cluster.nodes[0], megabytes * 1_000_000 // files), range(files)))
    wait_moved(cluster)

    def beyond_cache(node: Node) -> float:
        used = int(subprocess.run(["du", "--summarize", "--block-size=1", node.folder / "data"], capture_output=True, check=False).stdout.split()[0])
        return used - node.metric("quorate_lfs_cache_bytes")

    used = max(map(beyond_cache, cluster.nodes))
    value = used / megabytes / 1e4
    bench.row(
        f"disk of a node beyond its cache, with {megabytes} MB in {files} files", f"{value:.2f} %", "<= 1 %", f"{used / 1e6:.0f} MB", value <= 1
    )


def replacement_row(bench: Bench, cluster: Cluster) -> None:
    new = Node(cluster.binary, cluster.folder / "node4", cluster.nodes[0].peer, config=cluster.config)
    old = cluster.nodes.pop()
    cluster.nodes.append(new)
    cluster.nodes[0].cluster("remove-node", cluster.ids[old])
    old.stop()
    cluster.wait_complete(["art"])
    received = new.metric("quorate_peer_received_bytes_total")
    bench.row("LFS bytes that a replacement node receives", str(lfs_bytes(new)), "0", f"{received / 1e6:.1f} MB of any kind", lfs_bytes(new) == 0)


def lfs_bucket_rows(bench: Bench, binary: pathlib.Path, minio: pathlib.Path, folder: pathlib.Path, servers: list[Server], quick: bool) -> None:
    small, large, files = (5, 40, 20) if quick else (105, 4295, 1000)
    bucket = Minio(minio, folder / "minio")
    cluster, plain = Cluster(binary, folder / "bucket", config=bucket.table), Cluster(binary, folder / "plain")
    servers += [bucket, cluster, plain]
    for one in (cluster, plain):
        one.start()
        one.create("art")
    peaks = [peak_of_file(cluster, folder / "file", megabytes) for megabytes in (small, large)]
    value = peaks[1] / peaks[0]
    bench.row(f"memory of a node for {large} MB, against {small} MB", f"{value:.2f}x", "1x", f"{peaks[1] / 1e6:.0f} MB / {peaks[0] / 1e6:.0f} MB")
    cached_download_row(bench, cluster, plain, small * 1_000_000)
    servers.pop().stop()
    disk_row(bench, cluster, large, files)
    replacement_row(bench, cluster)
    for server in (servers.pop(), servers.pop()):
        server.stop()
