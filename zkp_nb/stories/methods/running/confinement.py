"""Has the operating system confine this process and its children, for good and without privileges.

Unlike audit hooks, this also binds native code. On Linux, Landlock limits writing to one folder, and a seccomp filter
refuses sockets. On macOS, a sandbox profile does both. Windows has nothing of the kind.

Both bind only the threads that start later, so this module imports no library that starts one.
"""

from __future__ import annotations

import ctypes
import errno
import json
import os
import platform
import struct
import sys
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

# From linux/landlock.h. The system calls have the same numbers on all common processors.
_CREATE_RULESET: Final = 444
_ADD_RULE: Final = 445
_RESTRICT_SELF: Final = 446
_ASK_VERSION: Final = 1
_PATH_BENEATH: Final = 1
_WRITE_FILE: Final = 1 << 1
_MAKE_AND_REMOVE: Final = 0b1_1111_1111 << 4
_REFER: Final = 1 << 13
_TRUNCATE: Final = 1 << 14
_RESOLVE_UNIX: Final = 1 << 16
_RIGHTS_BY_VERSION: Final = {1: _WRITE_FILE | _MAKE_AND_REMOVE, 2: _REFER, 3: _TRUNCATE, 9: _RESOLVE_UNIX}
_SCOPES_VERSION: Final = 6
_SIGNALS_AND_ABSTRACT_SOCKETS: Final = 0b11

_DEVICES: Final = ("null", "zero", "nvidia*", "dri", "dxg", "kfd")
"""Writing to these changes nothing. All but two are graphics cards."""

_SHARED_MEMORY: Final = Path("/dev/shm")
"""The locks of `multiprocessing` are files in it."""

# From linux/prctl.h, linux/seccomp.h and linux/filter.h.
_SET_SECCOMP: Final = 22
_SET_NO_NEW_PRIVILEGES: Final = 38
_FILTER_MODE: Final = 2
_LOAD: Final = 0x20
_JUMP_IF_EQUAL: Final = 0x15
_RETURN: Final = 0x06
_ALLOW: Final = 0x7FFF_0000
_ERRNO: Final = 0x0005_0000
_NUMBER_OFFSET: Final = 0
_ARCHITECTURE_OFFSET: Final = 4
_FIRST_ARGUMENT_OFFSET: Final = 16
_AF_UNIX: Final = 1
_IO_URING_SETUP: Final = 425
_NEWER_METADATA_CALLS: Final = (452, 463, 466)  # fchmodat2, setxattrat, removexattrat


class _SystemCalls(NamedTuple):
    """A processor's numbers. `metadata` has all forms of chmod, chown, utime, setxattr and removexattr."""

    architecture: int
    socket: int
    truncate: int
    metadata: tuple[int, ...]


_SYSTEM_CALLS: Final = {
    "x86_64": _SystemCalls(
        0xC000_003E, 41, 76, (90, 91, 92, 93, 94, 132, 188, 189, 190, 197, 198, 199, 235, 260, 261, 268, 280)
    ),
    "aarch64": _SystemCalls(0xC000_00B7, 198, 45, (5, 6, 7, 14, 15, 16, 52, 53, 54, 55, 88)),
}

_MACOS_PROFILE: Final = """(version 1) (allow default) (deny network*) (deny file-write*)
(allow file-write* network* (subpath {folder}))
(allow file-write-data (literal "/dev/null") (literal "/dev/zero") (subpath "/dev/fd"))"""


class Confinement(NamedTuple):
    """What the operating system guards."""

    files: bool = False
    network: bool = False


def confine(folder: Path) -> Confinement:
    """Forbids the network, and writing outside a folder, as far as this system can."""
    system = platform.system()
    if system == "Linux":
        return _confine_on_linux(folder)
    if system == "Darwin":
        return _confine_on_macos(folder)
    return Confinement()


def _confine_on_macos(folder: Path) -> Confinement:
    profile = _MACOS_PROFILE.format(folder=json.dumps(str(folder), ensure_ascii=False))
    message = ctypes.c_char_p()
    status = ctypes.CDLL(None).sandbox_init(os.fsencode(profile), ctypes.c_uint64(0), ctypes.byref(message))
    return Confinement(files=status == 0, network=status == 0)


def _confine_on_linux(folder: Path) -> Confinement:
    rights = 0
    is_filtered = False
    # An old kernel, a container or an emulator may lack either part.
    with suppress(OSError):
        _call("prctl", _SET_NO_NEW_PRIVILEGES, 1, 0, 0, 0)
        rights = _restrict_files(folder)
    calls = _SYSTEM_CALLS.get(platform.machine())
    if calls and sys.maxsize > 2**32:
        with suppress(OSError):
            _filter_system_calls(calls, rights)
            is_filtered = True
    return Confinement(files=bool(rights), network=is_filtered)


def _restrict_files(folder: Path) -> int:
    """Applies Landlock, and returns the rights that this kernel can withhold."""
    version = _call("syscall", _CREATE_RULESET, 0, 0, _ASK_VERSION)
    rights = sum(right for since, right in _RIGHTS_BY_VERSION.items() if version >= since)
    scopes = _SIGNALS_AND_ABSTRACT_SOCKETS if version >= _SCOPES_VERSION else 0
    attributes = struct.pack("=QQQ", rights, 0, scopes)
    ruleset = _call("syscall", _CREATE_RULESET, attributes, len(attributes), 0)
    try:
        _allow(ruleset, folder, rights)
        with suppress(OSError):
            _allow(ruleset, _SHARED_MEMORY, rights & ~_RESOLVE_UNIX)
        for pattern in _DEVICES:
            for device in Path("/dev").glob(pattern):
                with suppress(OSError):
                    _allow(ruleset, device, _WRITE_FILE)
        _call("syscall", _RESTRICT_SELF, ruleset, 0)
    finally:
        os.close(ruleset)
    return rights


def _allow(ruleset: int, path: Path, rights: int) -> None:
    assert sys.platform == "linux"
    descriptor = os.open(path, os.O_PATH)
    try:
        _call("syscall", _ADD_RULE, ruleset, _PATH_BENEATH, struct.pack("=Qi", rights, descriptor), 0)
    finally:
        os.close(descriptor)


def _filter_system_calls(calls: _SystemCalls, rights: int) -> None:
    """Closes what Landlock leaves open, if it withholds these rights."""
    # Landlock does not cover a file's mode, owner and times. A filter cannot read paths, and an error would break
    # copying into the scratch folder. So these calls succeed and do nothing.
    errors = dict.fromkeys((*calls.metadata, *_NEWER_METADATA_CALLS), 0)
    errors[_IO_URING_SETUP] = errno.ENOSYS  # It makes sockets without the system call.
    if rights and not rights & _TRUNCATE:
        errors[calls.truncate] = errno.EACCES
    # A database may listen on a Unix socket, so those are allowed only if Landlock checks their paths.
    for_unix_socket = _ALLOW if rights & _RESOLVE_UNIX else _ERRNO | errno.EACCES

    program = [
        _instruction(_LOAD, _ARCHITECTURE_OFFSET),
        _instruction(_JUMP_IF_EQUAL, calls.architecture, if_true=1),
        _instruction(_RETURN, _ERRNO | errno.ENOSYS),
        _instruction(_LOAD, _NUMBER_OFFSET),
    ]
    for number, error in errors.items():
        program.append(_instruction(_JUMP_IF_EQUAL, number, if_false=1))
        program.append(_instruction(_RETURN, _ERRNO | error))
    program += [
        _instruction(_JUMP_IF_EQUAL, calls.socket, if_true=1),
        _instruction(_RETURN, _ALLOW),
        _instruction(_LOAD, _FIRST_ARGUMENT_OFFSET),
        _instruction(_JUMP_IF_EQUAL, _AF_UNIX, if_false=1),
        _instruction(_RETURN, for_unix_socket),
        _instruction(_RETURN, _ERRNO | errno.EACCES),
    ]
    code = ctypes.create_string_buffer(b"".join(program))
    _call("prctl", _SET_SECCOMP, _FILTER_MODE, struct.pack("HP", len(program), ctypes.addressof(code)), 0, 0)


def _instruction(operation: int, operand: int, *, if_true: int = 0, if_false: int = 0) -> bytes:
    """One instruction of a BPF program. A jump gives the number of instructions to skip."""
    return struct.pack("=HBBI", operation, if_true, if_false, operand)


def _call(function: str, *arguments: int | bytes) -> int:
    """Calls a function of the C library that takes whole words."""
    words = [ctypes.c_long(value) if isinstance(value, int) else value for value in arguments]
    result: int = getattr(ctypes.CDLL(None, use_errno=True), function)(*words)
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result
