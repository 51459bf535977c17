"""What a forked child must not share with its parent. The package has no lock but this one."""
import os
import threading

# A fork waits for this lock. Otherwise the child could inherit a taken lock of OpenSSL from a
# thread that loads certificates or computes a handshake. Nobody holds it across a Wait.
tls_lock = threading.RLock()
_count = 0  # of the forks that have led to this process


def this_process() -> tuple[int, int]:
    """A child can get the id of a dead ancestor, and a fork in C code calls no hook."""
    return os.getpid(), _count


def _begin_child() -> None:
    global tls_lock, _count
    tls_lock, _count = threading.RLock(), _count + 1


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=lambda: tls_lock.acquire(), after_in_child=_begin_child,
                        after_in_parent=lambda: tls_lock.release())
