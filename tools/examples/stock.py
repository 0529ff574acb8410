#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The stock of a warehouse, replicated and on disk.

    stock.py serve DIR                  run this on each host, and at every boot
    gsock store init stock HOST,...   then run this once
    stock.py add ARTICLE COUNT
    stock.py take ARTICLE COUNT         fails rather than take more than there is
    stock.py show

Its user needs a rule in /etc/gsock.conf: access add store:stock owner user USER

Each command takes effect once, and survives the failure of any minority of the hosts
and a power loss of all. `gsock store status stock` shows the replicas.
"""
import sys

import gsock


class Stock:
    def __init__(self):
        self.articles = {}

    @gsock.writes
    def change(self, article, count):
        # A client can pass any JSON. Check it before the first change.
        if not isinstance(article, str) or not isinstance(count, int):
            raise TypeError("an article and a whole number are required")
        there = self.articles.get(article, 0)
        if there + count < 0:
            raise ValueError(f"only {there} in stock")
        self.articles[article] = there + count
        return there + count

    @gsock.reads
    def show(self):
        return self.articles


def main(args):
    try:
        match args:
            case ["serve", directory]:
                gsock.Replica("stock", directory, Stock()).serve()
            case ["add" | "take" as verb, article, count] if count.isdecimal():
                sign = 1 if verb == "add" else -1
                print(gsock.Client("stock").call("change", article, sign * int(count)))
            case ["show"]:
                for article, count in gsock.Client("stock").read("show").items():
                    print(count, article)
            case _:
                return __doc__
    except KeyboardInterrupt:
        return 130
    except OSError as error:
        return f"stock.py: {error.strerror}"


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
