"""A tmpfs for each machine, whose size follows the data."""

import os
import shutil
import subprocess
import sys

import sizes
from programs import run

FILLED = 0.6  # Of the space above the reserve, when a runbook begins.


def enter_own_mounts():
    """Runs this program again in a mount namespace. Returns whether it is in one."""
    if "RUNBOOKS_OWN_MOUNTS" in os.environ:
        return True
    unshare = ["unshare", "--mount", *(["--map-root-user"] if os.geteuid() else [])]
    if subprocess.run([*unshare, "mount", "-t", "tmpfs", "none", "/tmp"], capture_output=True, check=False).returncode == 0:
        os.execvpe(unshare[0], [*unshare, *sys.orig_argv], os.environ | {"RUNBOOKS_OWN_MOUNTS": "1"})
    return False


class Disks:
    def __init__(self, can_mount):
        self.can_mount, self.size, self.mounted = can_mount, 4 << 30, []

    def add(self, folder):
        folder.mkdir()
        if self.can_mount:
            run("mount", "-t", "tmpfs", "-o", f"size={self.size},mode=700", "none", folder)
            self.mounted.append(folder)

    def fit(self, added):
        """All disks, also later ones, get one size. It is that for the fullest, with `added` bytes more."""
        used = max((shutil.disk_usage(folder).used for folder in self.mounted), default=0)
        self.size = sizes.RESERVE_BYTES + int((used + added) / FILLED)
        for folder in self.mounted:
            run("mount", "--options-mode", "ignore", "-o", f"remount,size={self.size}", folder)

    def end(self, keep):
        for folder in self.mounted:
            if keep:
                run("cp", "--archive", folder, f"{folder}.kept", statuses=(0, 1))
            run("umount", "--lazy", folder)
