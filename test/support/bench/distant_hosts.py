"""Hosts in network namespaces without a route out, joined by perf/delay_line. The calling process becomes host 0."""
import ctypes
import fcntl
import os
import pathlib
import struct
import subprocess

from support.node import ROOT

CLONE_NEWNET = 0x40000000
TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
IFF_TUN, IFF_NO_PI, IFF_VNET_HDR, TUN_F_CSUM, TUN_F_TSO4 = 1, 0x1000, 0x4000, 1, 2


def address_of(host: int) -> str:
    return f"10.77.0.{host + 1}"


def become_host(host: int) -> tuple[int, int]:
    """Returns the descriptors of the new namespace and of its device."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        raise SystemExit("cannot create a network namespace; run this as root")
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"line", IFF_TUN | IFF_NO_PI | IFF_VNET_HDR))
    fcntl.ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)
    for command in ("link set lo up", "link set line up txqueuelen 10000", f"address add {address_of(host)} dev line",
                    "route add 10.77.0.0/24 dev line congctl cubic"):
        subprocess.run(["ip", *command.split()], check=True)
    pathlib.Path("/proc/sys/net/ipv4/tcp_no_metrics_save").write_text("1")  # a connection learns nothing from earlier ones
    return os.open("/proc/self/ns/net", os.O_RDONLY), device


class Hosts:
    def __init__(self, count: int) -> None:
        self.namespaces, devices = zip(*[become_host(host) for host in range(count)[::-1]][::-1], strict=True)
        self.switch = subprocess.Popen([ROOT / "build/perf/delay_line/delay_line", *map(str, devices)], pass_fds=devices,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)  # it ends with its stdin

    def prefix(self, host: int) -> list[str]:
        return ["nsenter", f"--net=/proc/{os.getpid()}/fd/{self.namespaces[host]}"]

    def set_line(self, host: int, round_trip_ms: float = 0, mbit: float = 0) -> int:
        """Returns the bytes that the previous line has carried to the host."""
        segments = 1 if 0 < mbit < 10 else 64  # more would not fit into the buffer of a slow line
        for each in range(len(self.namespaces)):
            subprocess.run([*self.prefix(each), "ip", "link", "set", "line", "gso_max_segs", str(segments)], check=True)
        assert self.switch.stdout
        print(host, round_trip_ms / 2000, mbit * 1e6 / 8, file=self.switch.stdin, flush=True)
        return int(self.switch.stdout.readline())
