#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A replicated table of values, with typed handlers, state transfer and encryption.

    values.py NAME [VALUE]

Each process joins the group, sets NAME to VALUE if that is given, and asks all members for
the value of NAME. It then remains a member until Ctrl-C. The cluster must have a key.

The steps are those of the introductory program of Isis2, in lecture 14 of Ken Birman's
course CS5412 (Cornell University, 2012). The comments name its calls.
"""
import sys

import gsock

values: dict[str, float] = {}

# new Group("myGroup") and SetSecure()
group = gsock.TypedGroup("myGroup", props=gsock.Props(secure=True))


# ViewHandlers
@group.on_view
def show_members(view: gsock.View) -> None:
    print("myGroup members:", *view.members, flush=True)


# Without this handler, a member that follows the views stops when its node is cut off.
@group.on_suspend
def show_suspension() -> None:
    print("myGroup is suspended", flush=True)


# Handlers[UPDATE]
@group.on_update
def update(name: str, value: float) -> None:
    values[name] = value


# Handlers[LOOKUP]; the result is the Reply().
@group.on_query
def lookup(name: str) -> float:
    return values[name]


# State transfer: a member that joins gets the table from an older one.
@group.on_save
def save() -> dict[str, float]:
    return values


@group.on_load
def load(snapshot: dict[str, float]) -> None:
    values.clear()
    values.update(snapshot)


def run(name: str, value: float | None) -> None:
    # Join()
    group.join()

    # Send(UPDATE, "Harry", 20.75)
    if value is not None:
        group.send(update, name, value)

    # Query(LOOKUP, ALL, "Harry", EOL, resultlist)
    results = group.query(lookup, name)
    print(f"{len(results)} replies:", *results, flush=True)

    group.serve()


def main(args: list[str]) -> str | int | None:
    if len(args) not in (1, 2):
        return __doc__
    try:
        run(args[0], float(args[1]) if len(args) == 2 else None)
    except KeyboardInterrupt:
        return 130
    except (OSError, ValueError) as error:
        return f"values.py: {error}"
    finally:
        group.close()
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
