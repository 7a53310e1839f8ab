"""Four processes update folders at once, and some are killed. Prints the faults and the count of kills as JSON.

    python crowded_writers.py HOW ROUNDS

It is a script, since forking is safe only in a process without threads.
"""

import errno
import json
import os
import random
import signal
import sys
import traceback
from pathlib import Path

from zkp_nb.util import swapping

FOLDERS = [Path("share", name) for name in ("one", "two", "three")]
USERS_FILES = {"README.md": "My only copy.", "notes/january.md": "Mine too."}
NEIGHBOUR = Path("share/neighbour.txt")


def refuse_renames(*_):
    raise OSError(errno.EBUSY, "as for a mount point")


def files_in(folder):
    files = (path for path in swapping.current_folder(folder).rglob("*") if path.is_file())
    named = {path.relative_to(swapping.current_folder(folder)).as_posix(): path for path in files}
    return {name: path.read_text() for name, path in named.items() if not name.startswith(".zkp-update/")}


def version(writer, count):
    """The files of one update. Each names its writer, and `count` has the number of all updates so far."""
    return {"count": str(count), "data": writer, f"{writer}.opening": writer}


def update(folder, writer, project):
    with swapping.reserving(folder):
        earlier = (folder / "data").read_text()
        count = int((folder / "count").read_text())
        files = {name: text.encode() for name, text in version(writer, count + 1).items()}
        swapping.change_files(folder, {f"{earlier}.opening": None} | files, project)


def start_writer(folder, writer, project, last_event):
    if child := os.fork():
        return child
    events = 0

    def count(event, _):
        nonlocal events
        events += event.startswith(("open", "os.", "shutil.", "ctypes."))
        if events == last_event:
            events += 1
            os.kill(os.getpid(), signal.SIGKILL)

    sys.addaudithook(count)
    try:
        update(folder, writer, project)
        os._exit(0)
    finally:
        traceback.print_exc()
        os._exit(1)


def run_round(number):
    """Returns the faults of one round, and how many writers were killed."""
    draw = random.Random(number)
    before = {folder: int(files_in(folder)["count"]) for folder in FOLDERS}
    targets = draw.choice([[FOLDERS[0]] * 4, draw.choices(FOLDERS, k=4)])
    projects = draw.choice([["ann"] * 4, ["ann", "ann", "ben", "cleo"]])
    children = []
    for index, (folder, project) in enumerate(zip(targets, projects, strict=True)):
        last_event = draw.randrange(1, 130) if draw.random() < 0.4 else -1
        children.append(start_writer(folder, f"writer{number}-{index}", Path(project), last_event))
    codes = [os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) for child in children]

    faults = [f"round {number}: a writer failed" for code in codes if code > 0]
    for folder in FOLDERS:
        own_codes = [code for code, target in zip(codes, targets, strict=True) if target == folder]
        files = files_in(folder)
        if files != USERS_FILES | version(files["data"], files["count"]):
            faults.append(f"round {number}: {folder} holds {files}")
        if not own_codes.count(0) <= int(files["count"]) - before[folder] <= len(own_codes):
            faults.append(f"round {number}: {folder} has lost an update")
    return faults, codes.count(-signal.SIGKILL)


def main(how, n_rounds):
    if how == "two renames":
        swapping._exchange = lambda *_: False
    if how == "in place":
        swapping._put_in_place = refuse_renames
    for folder in FOLDERS:
        files = {name: text.encode() for name, text in (USERS_FILES | version("first", 0)).items()}
        swapping.change_files(folder, files, Path("ann"))
    NEIGHBOUR.write_text("Not ours.")
    rounds = [run_round(number) for number in range(n_rounds)]
    for folder in FOLDERS:
        for project in ("ann", "ben", "cleo"):
            update(folder, "last", Path(project))
    outcome = {
        "faults": [fault for faults, _ in rounds for fault in faults],
        "kills": sum(kills for _, kills in rounds),
        "leftovers": [str(path) for path in Path().rglob(".*")],
        "neighbour": NEIGHBOUR.read_text(),
    }
    print(json.dumps(outcome))


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
