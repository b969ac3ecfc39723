"""The seeded data set, and the clients that add to it while a runbook runs."""

import concurrent.futures
import contextlib
import threading

import comparison
import sizes
from launcher import need
from programs import git, token_in
from repository import HIDDEN, MAIN, Repository


class Company:
    def __init__(self, cluster, random):
        self.cluster, self.random = cluster, random
        self.repositories = {}
        self.rights = {}  # For each token, the statuses of a fetch from team/tool and of a push to it.
        self.suspended_token = None
        self.settings = {}  # Answers of the API, by path.
        self.secrets = []  # Purged bytes, which no node may have.
        self.pushed_meanwhile = []  # The bytes of each push in the background of this runbook.

    def __getitem__(self, name):
        return self.repositories[name]

    def add(self, repository):
        self.repositories[repository.name] = repository
        return repository

    def create(self, name, object_format="sha1", branch="main"):
        self.cluster.shell(f"quorate repo create {name} --object-format {object_format} --default-branch {branch} --reuse-name")
        repository = self.add(Repository(name, self.cluster.folder, self.random.random(), object_format))
        repository.head = f"refs/heads/{branch}"
        return repository

    def fork(self, origin, name):
        self.cluster.follow("forks", "quorate repo fork team/tool ann/tool", {"team/tool": origin, "ann/tool": name})
        return self.add(self[origin].fork_as(name))

    def rename(self, old, new):
        self.cluster.follow("renaming", "quorate repo rename team/tool platform/tool", {"team/tool": old, "platform/tool": new})
        repository = self.repositories.pop(old)
        repository.name = new
        repository.former_names.append(old)
        return self.add(repository)

    def delete(self, name):
        self.cluster.shell(f"quorate repo delete {name}")
        del self.repositories[name]

    def fill(self, large):
        self.fill_sizes(large)
        self.fill_forks()
        self.fill_names()
        self.create("vendor/library")
        self.configure()

    def fill_sizes(self, large):
        art, pushes = self.create("team/art"), list(sizes.pushes(self.random, large))
        self.random.shuffle(pushes)
        for files, lfs_content in pushes:
            art.push_files(self.cluster.any_node(), files, lfs_content)
        if large:
            prefix = "refs/tags/" + "nightly-" * 25
            art.push_refs(self.cluster.any_node(), {f"{prefix}{n}": art.refs[MAIN] for n in range(sizes.TRANSACTION_BYTES // len(prefix))})

    def fill_forks(self):
        tool, node, large = self.create("team/tool"), self.cluster.any_node, 2 * sizes.INLINE_BYTES
        tool.push(node(), sizes.INHERITED_BYTES // 2, sizes.INHERITED_BYTES // 2)
        for number, fork in enumerate(["ann/tool", "bob/tool"]):
            tool.push(node(), large, large)
            tool.push(node(), self.random.choice([200, large]), self.random.choice([200, large]), ref=f"{HIDDEN}{number}/head")
            tool.push_tag(node(), f"v{number}")
            if self.random.random() < 0.5:  # Then the hidden objects are in the same pack as the others.
                self.cluster.shell("quorate repo gc team/tool")
            self.fork(self.random.choice(["team/tool", "ann/tool"][: number + 1]), fork).push(node(), ref="refs/heads/größe")
        tool.push(node(), large)

    def fill_names(self):
        """The name team/old leads to three repositories in turn."""
        node = self.cluster.any_node
        self.create("team/old").push(node())
        self.delete("team/old")
        modern = self.create("team/old", "sha256", "trunk")
        modern.push(node(), lfs_size=100)
        self.rename("team/old", "team/sha256").push(node(), 2 * sizes.INLINE_BYTES, 2 * sizes.INLINE_BYTES)
        self.rename("team/sha256", "platform/sha256").push_tag(node(), "v1")
        self.create("team/old").push(node())
        modern.former_names.remove("team/old")
        self.create("empty")

    def configure(self):
        """All that an export leaves out."""
        cluster = self.cluster
        self.mirror_target = Repository("", cluster.folder, 0).folder
        git(self.mirror_target, "config", "http.receivepack", "true")
        for command in [
            "group create developers",
            "grant set developers write team/",
            "repo protect team/ main",
            "repo config set empty pushRule.signed verified",
            "repo config set empty pushRule.signers ann",
            "repo config set team/tool pushRule.forbiddenFile '[.]pem$'",
            f"repo config set team/tool transfer.hideRefs {HIDDEN.rstrip('/')}",
            "repo consumer create team/art indexer",
            "quota set team/ --total 500g",
            f"webhook add ci {cluster.other_server}/hook --scope empty --feed",
            "user create backend --robot --no-token",
            "token create job --user backend --scope team/ --refs 'refs/heads/job/*'",
        ]:
            cluster.shell(f"quorate {command}")
        cluster.shell("openssl genpkey -quiet -algorithm RSA | openssl pkey -pubout | quorate signing-key add backend - --robot backend")
        self.advance_mirror_source()
        cluster.shell(f"quorate mirror add vendor/library old --from {cluster.other_server}/{self['vendor/library'].folder.name}")
        cluster.shell(f"quorate mirror add team/old public --to {cluster.other_server}/{self.mirror_target.name}")
        comparison.lfs_request(cluster.any_node(), "team/art", "locks", {"path": "poster.psd"})
        self.reserve_name()
        self.suspend_person()
        self.rights = {}
        self.change_staff()

    def reserve_name(self):
        """Both free names have a grant, but only one has had a repository."""
        for name in (comparison.RESERVED_NAME, comparison.PREPARED_NAME):
            self.cluster.shell(f"quorate grant set anonymous read {name}")
        self.create(comparison.RESERVED_NAME).push(self.cluster.any_node())
        self.delete(comparison.RESERVED_NAME)

    def suspend_person(self):
        cluster = self.cluster
        need(cluster.sign_in("leaver", ["staff"]) == 303, "a member of the staff cannot sign in")
        cluster.shell("quorate group add developers leaver")
        self.suspended_token = token_in(cluster.shell("quorate token create laptop --user leaver"))
        need(cluster.sign_in("leaver", ["alumni"]) == 403, "a person who has left is not refused")

    def change_staff(self):
        """A new developer replaces the former one."""
        number = len(self.rights)
        token = token_in(self.cluster.shell(f"quorate user create developer{number}"))
        self.cluster.shell(f"quorate group add developers developer{number}")
        if number:
            self.cluster.shell(f"quorate user delete developer{number - 1}")
        self.rights = dict.fromkeys(self.rights, [401, 401]) | {token: [200, 200]}
        self.settings = comparison.read_settings(self.cluster.any_node())

    def advance_mirror_source(self):
        library = self["vendor/library"]
        library.refs[MAIN], lfs_id = library.commit(MAIN, {}, library.random.randbytes(1000))
        library.lfs_files[lfs_id] = MAIN
        git(library.folder, "update-ref", MAIN, library.refs[MAIN])

    def use_mirrors(self):
        self.advance_mirror_source()
        self["team/old"].push(self.cluster.any_node())
        for mirror in ("vendor/library old", "team/old public"):
            self.cluster.follow("mirrors", "quorate mirror sync team/tool old --strict", {"team/tool old": mirror})

    def keep_pushing(self, repository, enough):
        pause = 0.2
        while True:
            node = repository.random.choice(self.cluster.nodes)
            with node.in_use:
                if node not in self.cluster.nodes:
                    continue
                size, lfs_size = (repository.random.choice([usual] * 5 + [1000, sizes.INLINE_BYTES + 1]) for usual in (200, 0))
                repository.push(node, size, lfs_size)
                self.pushed_meanwhile.append(size + lfs_size)
            if enough.wait(pause):
                return
            pause *= 1.15  # A slow machine must not get more data.

    @contextlib.contextmanager
    def clients_pushing(self):
        """No push may fail."""
        enough = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            names = ["team/tool", self.random.choice(["ann/tool", "platform/sha256"])]
            clients = [pool.submit(self.keep_pushing, self[name], enough) for name in names]
            try:
                yield
            finally:
                enough.set()
        for client in clients:
            client.result()
