#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Batches of messages, with a local and with a remote sender.
set -u
# shellcheck source=selftests/net/lib.sh
. "$(dirname "$0")/lib.sh"

check 'two nodes form a cluster' nodes_up 2
local_sender() { in_node 1 api_batch; }
check 'batches of a local sender arrive as separate messages' local_sender
remote_sender() { SENDER=n2 in_node 1 api_batch; }
check 'batches of a remote sender arrive as separate messages' remote_sender
check 'all nodes can be removed' nodes_down
finish
