"""The runbooks that change the nodes of a cluster. Each begins and ends with three healthy ones."""

import shutil

from comparison import compare_served
from installation import Node
from launcher import need, wait_for
from nodes import META
from programs import run


def remove(node):
    number = node.id()
    node.withdraw()
    node.cluster.follow("nodes", "quorate cluster remove-node ID", {"ID": number})
    node.stop()
    shutil.rmtree(node.data)


def await_loss(cluster, number):
    """The symptom with which the runbooks begin."""
    for node in cluster.nodes:
        wait_for(f"the loss of node {number}", lambda n=node: not any(one["alive"] for one in n.api("/cluster")["nodes"] if one["id"] == number))


def replace_node(company):
    cluster, lost = company.cluster, company.cluster.any_node()
    number = lost.id()
    with company.clients_pushing():
        lost.lose()
        await_loss(cluster, number)
        successor = Node(cluster).start()
        company["team/old"].push(successor)
        cluster.follow("node_failures", "quorate cluster replace ID", {"ID": number})
        wait_for("the new voters", lambda: all(number not in group["voters"] for group in successor.api("/cluster")["partitions"]))
        cluster.follow("node_failures", "quorate cluster remove-node ID", {"ID": number})
        cluster.await_health()
        # The successor makes the majority now.
        second = company.random.choice(cluster.nodes[:2])
        second.kill()
        company.create("after/replacement").push(successor)
        second.start()


def replace_disk(company):
    cluster, node = company.cluster, company.cluster.any_node()
    number, part = node.id(), company.random.choice([".", "db", "partitions"])
    with company.clients_pushing():
        node.kill()
        shutil.rmtree(node.data / part)
        (node.data / part).mkdir()
        await_loss(cluster, number)
        if part == ".":
            cluster.follow("disk_failures", "quorate cluster remove-node ID", {"ID": number})
        else:
            cluster.follow("disk_failures", "quorate repair DIR", {"DIR": node.data})
        node.start()
        cluster.await_health()
    need(node.id() != number, "the node has kept its id")
    node.new_log()  # It reports the loss.


def add_and_remove_node(company):
    cluster, leaving, misplaced = company.cluster, company.cluster.any_node(), Node(company.cluster)
    misplaced.http = leaving.http
    need("Address already in use" in run(*misplaced.serve_command(), statuses=(1,)).stderr, "a node does not name its busy port")
    need(len(leaving.api("/cluster")["nodes"]) == 3, "a node that cannot serve clients has joined")
    with company.clients_pushing():
        cluster.grow_to(4)
        drained = {"ID": cluster.any_node().id()}
        cluster.follow("nodes", "quorate cluster drain ID", drained)
        cluster.follow("nodes", "quorate cluster status", says="drained")
        cluster.follow("nodes", "quorate cluster drain ID", {"ID": f"{drained['ID']} --undo"})
        remove(leaving)


def has_three_replicas(node):
    """The catalog keeps its five voters."""
    return all(len(group["voters"]) == 3 for group in node.api("/cluster")["partitions"] if group["id"] != META)


def change_replicas(company):
    cluster = company.cluster
    with company.clients_pushing():
        cluster.grow_to(5)
        cluster.follow("five_replicas", "quorate cluster replicas 5")
        cluster.follow("five_replicas", "quorate cluster health --wait 1h", says="any 2 nodes")
        failing = company.random.sample(cluster.nodes[:3], 2)
        for node in failing:
            node.kill()
    compare_served(company)
    with company.clients_pushing():
        for node in failing:
            node.start()
        cluster.follow("five_replicas", "quorate cluster replicas 3")
        wait_for("three replicas", lambda: has_three_replicas(cluster.nodes[0]))
        for _ in range(2):
            cluster.await_health()
            remove(cluster.any_node())


def recover(company):
    cluster = company.cluster
    survivor, *lost = company.random.sample(cluster.nodes, 3)
    for name in company.repositories:  # A recovery keeps only what the survivor has. A read makes it catch up.
        survivor.api(f"/repositories/{name}")
    for node, number in [(node, node.id()) for node in lost]:
        node.lose()
        await_loss(cluster, number)
    if company.random.random() < 0.5:
        command = "sudo quorate recover --server unix:/run/quorate/admin.sock"
        cluster.follow("recovery", command, {"/run/quorate": survivor.data}, typed="yes", says="The result agrees with the plan")
    else:
        survivor.stop()
        cluster.follow("recovery", "quorate recover summary DIR >NODE.summary", {"DIR": survivor.data})
        cluster.follow("recovery", "quorate recover plan *.summary", says="Given up for good")
        cluster.follow("recovery", "quorate recover apply DIR *.summary", {"DIR": survivor.data}, typed="yes")
        survivor.start()
    with company.clients_pushing():
        cluster.grow_to(3)
