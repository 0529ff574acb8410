#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0
"""Tests each property with small histories, good and bad ones."""

from __future__ import annotations

import sys
import unittest

sys.dont_write_bytecode = True

from story import Story, judged  # noqa: E402


class Base(unittest.TestCase):
    """Asserts which properties a story breaks."""

    def good(self, story: Story) -> None:
        """No violation."""
        self.assertEqual([], judged(story.lines).all)

    def bad(self, story: Story, *rules: int) -> None:
        """Violations of just these properties."""
        found = judged(story.lines)
        self.assertEqual(list(rules), found.rules(), found.all)


def three(listed: str = "a b c") -> Story:
    """The members listed are in view 1.1."""
    return Story().view(listed, "1.1")


class Views(Base):
    """V1: the views of members."""

    def test_growing_views_are_good(self) -> None:
        self.good(three().view("a b", "1.2").end("a b"))

    def test_first_view_must_contain_its_member(self) -> None:
        self.bad(three("a b").view("c", "1.1", "a b"), 1)

    def test_last_view_of_a_leaver_is_without_it(self) -> None:
        story = three("a b").view("a b", "1.2", "b").tell("a", "left")
        self.good(story.end("b"))

    def test_only_the_last_view_may_lack_its_member(self) -> None:
        story = three("a b").view("a b", "1.2", "b").view("a b", "1.3", "a b")
        self.bad(story, 1)

    def test_view_at_the_end_must_contain_its_member(self) -> None:
        self.bad(three("a b").view("a b", "1.2", "b").end("a b"), 1)

    def told(self, joined: list[str], left: list[str]) -> Story:
        """a goes from a view with b to one with c, and is told this."""
        address = Story.address
        return Story().view("a b", "1.1").view(
            "a", "1.2", "a c", joined=list(map(address, joined)),
            left=list(map(address, left)))

    def test_joins_and_leaves_lead_to_the_next_view(self) -> None:
        self.good(self.told(["c"], ["b"]))

    def test_untold_join_or_leave_is_found(self) -> None:
        self.bad(self.told(["c"], []), 1)
        self.bad(self.told([], ["b"]), 1)

    def test_wrong_join_or_leave_is_found(self) -> None:
        self.bad(self.told(["a", "c"], ["b"]), 1)
        self.bad(self.told(["c"], ["b", "d"]), 1)

    def test_view_ids_must_grow(self) -> None:
        story = Story().view("a b", "2.1").view("a b", "1.9")
        self.bad(story, 1)

    def test_same_view_twice_is_found(self) -> None:
        self.bad(three("a").view("a", "1.1"), 1)

    def test_sequence_of_higher_epoch_may_be_lower(self) -> None:
        self.good(Story().view("a b", "1.9").view("a b", "2.1"))

    def test_ids_compare_as_numbers(self) -> None:
        self.good(Story().view("a b", "9.9").view("a b", "10.10"))

    def test_one_id_with_two_lists_is_found(self) -> None:
        self.bad(three("a b").view("c", "1.1", "a c"), 1)

    def test_one_id_with_two_orders_is_found(self) -> None:
        self.bad(three("a b").view("c", "1.1", "b a c")
                 .view("d", "1.1", "a b c d"), 1)

    def test_two_groups_may_have_one_view_id(self) -> None:
        story = three("a b")
        story.add("join", "x", g="h")
        story.add("view", "x", g="h", view="1.1", self="24:1:1",
                  members=["24:1:1"])
        self.good(story)

    def test_two_groups_may_have_one_address(self) -> None:
        story = three("a b")
        story.add("join", "x", g="h")
        story.add("view", "x", g="h", view="1.1", self="1:a:1",
                  members=["1:a:1"])
        self.good(story)

    def test_member_listed_twice_is_found(self) -> None:
        self.bad(Story().view("a b", "1.1", "a b a"), 1)

    def test_one_address_of_two_members_is_found(self) -> None:
        story = three("a b")
        story.view("c", "1.1", "a b", self="1:a:1")
        self.bad(story, 1)

    def test_address_must_not_change(self) -> None:
        story = three("a b")
        new = {"self": "1:ff:1", "members": ["1:ff:1", "2:b:1"]}
        self.bad(story.view("a", "2.1", **new), 1)

    def test_address_may_change_in_a_suspension(self) -> None:
        story = three("a b").tell("a", "suspended", "resumed")
        new = {"self": "1:ff:1", "members": ["1:ff:1", "2:b:1"]}
        self.good(story.view("a", "2.1", **new))

    def test_view_after_a_leave_is_found(self) -> None:
        self.bad(three("a b").tell("a", "left").view("a", "1.2"), 1)


class Agreement(Base):
    """V2: members that go on together have delivered the same."""

    def test_same_messages_are_good(self) -> None:
        story = three().send("a", "m1 m2", "none")
        story.deliver("a b", "m1 m2").deliver("c", "m2 m1")
        self.good(story.view("a b c", "1.2", "a b c d").end("a b c"))

    def test_missing_message_is_found(self) -> None:
        story = three().send("a", "m1", "none", answer="")
        story.deliver("a b", "m1").view("a b c", "2.1")
        self.bad(story, 2)

    def test_missing_accepted_message_is_found(self) -> None:
        story = three().send("a", "m1", "none")
        story.deliver("a b", "m1").view("a b c", "2.1")
        self.bad(story, 2, 13)

    def test_crashed_member_may_lack_a_message(self) -> None:
        story = three().send("a", "m1", "none")
        story.deliver("a b", "m1").view("a b", "2.1")
        self.good(story.tell("c", "crash"))

    def test_crashed_member_may_have_one_more(self) -> None:
        story = three().send("c", "m1", "total").deliver("c", "m1")
        self.good(story.tell("c", "crash").view("a b", "2.1"))

    def test_suspended_member_may_lack_a_message(self) -> None:
        story = three().send("a", "m1", "none")
        story.deliver("a b", "m1").view("a b", "2.1")
        story.tell("c", "suspended", "resumed")
        self.good(story.view("a b c", "3.1").end("a b c"))

    def test_member_not_yet_resumed_may_lack_a_message(self) -> None:
        story = three().send("a", "m1", "none")
        story.deliver("a b", "m1").tell("c", "suspended")
        self.good(story.view("a b c", "2.1").tell("c", "resumed"))

    def test_suspension_before_the_view_excuses_nothing(self) -> None:
        story = Story().tell("c", "suspended", "resumed").view("a b c", "1.1")
        story.send("a", "m1", "none").deliver("a b", "m1")
        self.bad(story.view("a b c", "2.1"), 2, 13)

    def test_other_next_view_breaks_only_the_chain(self) -> None:
        story = three().send("a", "m1", "none", answer="")
        story.deliver("a b", "m1").view("a b", "2.1", "a b")
        self.bad(story.view("c", "3.1", "c").view("a b", "4.1"), 10)

    def test_leaver_with_the_next_view_may_not_lack_one(self) -> None:
        story = three().send("a", "m1", "none", answer="").deliver("b", "m1")
        story.view("b c", "1.2").view("a", "1.2", "b c").tell("a", "left")
        self.bad(story, 2)

    def test_member_that_left_may_lack_a_message(self) -> None:
        story = three().send("a", "m1", "none").deliver("a b", "m1")
        self.good(story.tell("c", "left").view("a b", "1.2"))

    def test_difference_at_the_end_is_found(self) -> None:
        story = three().send("a", "m1", "none", answer="")
        self.bad(story.deliver("b", "m1").end("b c"), 2)

    def test_no_line_at_the_end_is_a_crash(self) -> None:
        story = three().send("a", "m1", "none")
        self.good(story.deliver("a b", "m1").end("a b"))

    def test_member_suspended_at_the_end_is_found(self) -> None:
        story = three().send("a", "m1", "none").deliver("a b", "m1")
        story.tell("c", "suspended", "end")
        self.bad(story.view("a b", "2.1").end("a b"), 11)

    def test_newcomer_need_not_have_older_messages(self) -> None:
        story = three("a b").send("a", "m1").deliver("a b", "m1")
        self.good(story.view("a b c", "1.2").end("a b c"))


class Integrity(Base):
    """V3: messages are delivered once, as they were sent."""

    def test_message_never_sent_is_found(self) -> None:
        self.bad(three("a").deliver("a", "m1"), 3)

    def test_delivery_may_stand_before_its_send_in_the_file(self) -> None:
        story = three("a b").send("a", "m1").deliver("a b", "m1")
        sends = [line for line in story.lines if line["m"] == "a"]
        rest = [line for line in story.lines if line["m"] != "a"]
        self.assertEqual([], judged(rest + sends).all)

    def test_own_message_before_its_send_is_found(self) -> None:
        story = three("a b").send("a", "m1").deliver("a b", "m1")
        send = next(line for line in story.lines if line["e"] == "send")
        own = next(line for line in story.lines
                   if line["e"] == "deliver" and line["m"] == "a")
        story.lines.remove(own)
        story.lines.insert(story.lines.index(send), own)
        self.bad(story, 3)

    def test_own_message_may_come_before_the_answer(self) -> None:
        story = three("a b").send("a", "m1", answer="").deliver("a b", "m1")
        story.add("sent", "a", id="m1")
        self.good(story)

    def test_message_twice_is_found(self) -> None:
        self.bad(three("a b").send("a", "m1").deliver("a", "m1 m1"), 3)

    def test_message_in_two_views_is_found(self) -> None:
        story = three("a b").send("a", "m1").deliver("a b", "m1")
        self.bad(story.view("a b", "1.2").deliver("a b", "m1"), 3, 4)

    def test_other_bytes_are_found(self) -> None:
        self.bad(three("a").send("a", "m1").deliver("a", "m1", ok=False), 3)

    def test_other_length_is_found(self) -> None:
        self.bad(three("a").send("a", "m1").deliver("a", "m1", len=9), 3)

    def test_other_order_is_found(self) -> None:
        story = three("a").send("a", "m1", "safe")
        self.bad(story.deliver("a", "m1", order="fifo"), 3)

    def test_other_sender_is_found(self) -> None:
        story = three("a b").send("a", "m1")
        self.bad(story.deliver("a b", "m1", **{"from": "2:b:1"}), 3)

    def test_sender_may_have_read_no_view(self) -> None:
        story = Story().view("b c", "1.1", "a b c")
        story.send("a", "m1", answer="").tell("a", "crash")
        self.good(story.deliver("b c", "m1"))

    def test_sender_with_the_address_of_another_is_found(self) -> None:
        story = Story().view("b c", "1.1", "a b c")
        story.send("a", "m1", answer="").tell("a", "crash")
        self.bad(story.deliver("b c", "m1", **{"from": "3:c:1"}), 3)

    def test_sender_with_two_addresses_is_found(self) -> None:
        story = Story().view("b c", "1.1", "a b c d")
        story.send("a", "m1", answer="").tell("a", "crash")
        story.deliver("b", "m1")
        self.bad(story.deliver("c", "m1", **{"from": "4:d:1"}), 3)

    def test_refused_message_is_found(self) -> None:
        story = three("a b").send("a", "m1", answer="EAGAIN")
        self.bad(story.deliver("a b", "m1"), 3)

    def test_message_of_unknown_fate_may_come(self) -> None:
        story = three("a b").send("a", "m1", answer="UNKNOWN")
        self.good(story.deliver("a b", "m1"))

    def test_message_of_another_group_is_found(self) -> None:
        story = three("a b").send("a", "m1").deliver("a b", "m1")
        story.add("join", "x", g="h")
        story.add("view", "x", g="h", view="1.1", self="1:a:1",
                  members=["1:a:1"])
        self.bad(story.deliver("x", "m1", g="h"), 3)

    def test_message_to_one_at_another_is_found(self) -> None:
        story = three().send("a", "m1", to="b")
        self.bad(story.deliver("b c", "m1"), 3)

    def test_message_to_one_as_to_all_is_found(self) -> None:
        story = three().send("a", "m1", to="b")
        self.bad(story.deliver("b", "m1", to_one=False), 3)

    def test_message_to_all_as_to_one_is_found(self) -> None:
        story = three().send("a", "m1")
        self.bad(story.deliver("b", "m1", to_one=True), 3)


class Stamps(Base):
    """V4: messages are delivered in the view of their stamp."""

    def test_message_before_the_first_view_is_found(self) -> None:
        story = three("a").send("a", "m1").deliver("b a", "m1")
        self.bad(story, 4)

    def test_message_one_view_late_is_found(self) -> None:
        story = three("a b").send("a", "m1").deliver("a", "m1")
        story.view("a b", "1.2").deliver("b", "m1")
        self.bad(story, 2, 4, 13)

    def test_stamp_may_be_ahead_of_the_view_read(self) -> None:
        story = three("a b").send("a", "m1", stamp="1.2")
        story.view("a b", "1.2", "a b c").deliver("a b", "m1")
        self.good(story)

    def test_stamp_behind_the_view_read_is_found(self) -> None:
        story = three("a b").view("a", "1.2", "a b c")
        story.send("a", "m1", stamp="1.1").deliver("b", "m1")
        self.bad(story, 4, 9)

    def test_stamps_must_grow(self) -> None:
        story = three("a b").send("a", "m1", stamp="1.2", answer="silent")
        story.send("a", "m2", stamp="1.1", answer="silent")
        story.deliver("b", "m2").view("b", "1.2", "a b c")
        self.bad(story.deliver("b", "m1"), 4, 5)

    def test_stamps_of_two_threads_may_swap(self) -> None:
        story = three("a b").send("a", "m1", stamp="1.2", answer="")
        story.send("a", "m2", stamp="1.1", answer="")
        story.add("sent", "a", id="m1")
        story.add("sent", "a", id="m2")
        story.deliver("a b", "m2").view("a b", "1.2", "a b c")
        self.good(story.deliver("a b", "m1"))

    def test_two_stamps_of_one_message_are_found(self) -> None:
        story = three("a b").send("a", "m1")
        story.view("b", "1.2", "a b c").deliver("b", "m1", view="1.2")
        self.bad(story, 4)

    def test_sender_outside_the_view_is_found(self) -> None:
        story = three("a b").view("c", "1.2", "b c").view("b", "1.2", "b c")
        story.send("a", "m1", answer="silent", stamp="1.2")
        self.bad(story.deliver("b c", "m1"), 4)

    def test_message_at_a_suspended_member_is_found(self) -> None:
        story = three("a b").send("a", "m1").tell("b", "suspended")
        self.bad(story.deliver("b", "m1"), 4)

    def test_message_at_a_resumed_member_is_good(self) -> None:
        story = three("a b").send("a", "m1")
        self.good(story.tell("b", "suspended", "resumed").deliver("b", "m1"))

    def test_message_after_an_eviction_is_found(self) -> None:
        story = three("a b").send("a", "m1").tell("b", "evicted")
        self.bad(story.deliver("b", "m1"), 4)

    def test_message_in_a_view_without_its_member_is_found(self) -> None:
        story = three("a b").view("a b", "1.2", "b").send("b", "m1")
        self.bad(story.deliver("b a", "m1"), 4)

    def test_message_to_one_may_come_late(self) -> None:
        story = three("a b").send("a", "m1", to="b")
        self.good(story.view("a b", "1.2", "a b c").deliver("b", "m1"))

    def test_message_to_one_may_have_the_view_it_comes_in(self) -> None:
        story = three("a b").send("a", "m1", to="b").view("b", "1.2", "b c")
        self.good(story.deliver("b", "m1", view="1.2"))

    def test_late_message_to_one_does_not_bound_later_stamps(self) -> None:
        story = three("a b").send("a", "m1", to="b", answer="silent")
        story.send("a", "m2")
        story.deliver("a b", "m2").view("a b", "1.2", "a b c")
        self.good(story.deliver("b", "m1", view="1.2"))

    def test_message_to_one_too_early_is_found(self) -> None:
        story = three("a b").send("a", "m1", to="b", stamp="1.2")
        self.bad(story.deliver("b", "m1"), 4)


class Fifo(Base):
    """V5: the order of one sender's messages."""

    def test_swapped_messages_are_found(self) -> None:
        story = three("a b").send("a", "m1 m2", "fifo").deliver("a", "m1 m2")
        self.bad(story.deliver("b", "m2 m1"), 5)

    def test_messages_of_order_none_may_be_swapped(self) -> None:
        story = three("a b").send("a", "m1", "none").send("a", "m2", "fifo")
        self.good(story.deliver("a", "m1 m2").deliver("b", "m2 m1"))

    def test_total_message_must_not_overtake_fifo(self) -> None:
        story = three("a b").send("a", "m1", "fifo").send("a", "m2", "total")
        self.bad(story.deliver("b", "m2 m1"), 5)

    def test_messages_of_two_senders_may_be_swapped(self) -> None:
        story = three("a b").send("a", "m1", "fifo").send("b", "m2", "fifo")
        self.good(story.deliver("a", "m1 m2").deliver("b", "m2 m1"))

    def test_message_two_places_late_is_found(self) -> None:
        story = three("a b").send("a", "m1 m2 m3", "fifo")
        self.bad(story.deliver("b", "m2 m3 m1"), 5)

    def test_gap_at_a_crashed_receiver_is_found(self) -> None:
        story = three("a b").send("a", "m1 m2", "fifo")
        self.bad(story.deliver("b", "m2").tell("b", "crash"), 5)

    def test_gap_of_unknown_stamp_is_found(self) -> None:
        story = three("a b").send("a", "m0", "fifo")
        story.send("a", "m1", "fifo", answer="silent").send("a", "m2", "fifo")
        self.bad(story.deliver("b", "m0 m2"), 5)

    def test_refused_message_leaves_no_gap(self) -> None:
        story = three("a b").send("a", "m1", "fifo", answer="EAGAIN")
        self.good(story.send("a", "m2", "fifo").deliver("a b", "m2"))

    def test_gap_in_the_view_before_is_found(self) -> None:
        story = three("a b").send("a", "m1", "fifo").view("b", "1.2", "a b")
        story.send("a", "m2", "fifo", stamp="1.2").deliver("b", "m2")
        self.bad(story.tell("a", "crash"), 5)

    def test_gap_two_views_before_is_found(self) -> None:
        story = three("a b").send("a", "m1", "fifo").view("b", "1.2", "a b")
        story.view("b", "1.3", "a b").send("a", "m2", "fifo", stamp="1.3")
        self.bad(story.deliver("b", "m2").tell("a", "crash"), 5)

    def test_suspension_leaves_no_gap(self) -> None:
        story = three("a b").send("a", "m1", "fifo")
        story.tell("b", "suspended").tell("b", "resumed")
        story.view("b", "1.2", "a b").send("a", "m2", "fifo", stamp="1.2")
        story.deliver("b", "m2")
        self.good(story.tell("a", "crash"))

    def test_newcomer_has_no_gap(self) -> None:
        story = three("a").send("a", "m1", "fifo").deliver("a", "m1")
        story.view("a b", "1.2").send("a", "m2", "fifo")
        self.good(story.deliver("a b", "m2"))

    def test_sends_of_two_threads_may_be_swapped(self) -> None:
        story = three("a b").send("a", "m1", "fifo", answer="")
        story.send("a", "m2", "fifo", answer="")
        story.add("sent", "a", id="m2")
        story.add("sent", "a", id="m1")
        self.good(story.deliver("a", "m1 m2").deliver("b", "m2 m1"))

    def test_swapped_messages_to_one_are_found(self) -> None:
        story = three("a b").send("a", "m1 m2", "fifo", to="b")
        self.bad(story.deliver("b", "m2 m1"), 5)

    def test_gap_in_messages_to_one_is_found(self) -> None:
        story = three("a b").send("a", "m1 m2", "fifo", to="b")
        self.bad(story.deliver("b", "m2").tell("b", "crash"), 5)

    def test_messages_to_one_and_to_all_may_be_swapped(self) -> None:
        story = three("a b").send("a", "m1", "fifo", to="b")
        story.send("a", "m2", "fifo").deliver("a", "m2")
        self.good(story.deliver("b", "m2 m1"))


class Causal(Base):
    """V6: causes come before effects."""

    def answer(self, order: str = "causal", second: str = "causal") -> Story:
        """Member a sends m1, b delivers it and sends m2."""
        story = three().send("a", "m1", order).deliver("a b", "m1")
        return story.send("b", "m2", second).deliver("a b", "m2")

    def test_cause_before_its_effect_is_good(self) -> None:
        self.good(self.answer().deliver("c", "m1 m2"))

    def test_effect_before_its_cause_is_found(self) -> None:
        self.bad(self.answer().deliver("c", "m2 m1"), 6)

    def test_effect_without_its_cause_is_found(self) -> None:
        story = self.answer().deliver("c", "m2").tell("c", "crash")
        self.bad(story, 6)

    def test_fifo_is_no_cause(self) -> None:
        self.good(self.answer("fifo").deliver("c", "m2 m1"))

    def test_fifo_is_no_effect(self) -> None:
        self.good(self.answer("causal", "fifo").deliver("c", "m2 m1"))

    def test_total_is_causal(self) -> None:
        self.bad(self.answer("total", "causal").deliver("c", "m2 m1"), 6)

    def test_message_not_read_before_is_no_cause(self) -> None:
        story = three().send("a", "m1", "causal").send("b", "m2", "causal")
        story.deliver("a b", "m1 m2").deliver("c", "m2 m1")
        self.good(story)

    def test_earlier_message_of_the_sender_is_a_cause(self) -> None:
        story = three().send("a", "m1 m2", "causal").deliver("a b", "m1 m2")
        story.send("b", "m3", "causal").deliver("a b", "m3")
        self.bad(story.deliver("c", "m1 m3 m2"), 6)

    def test_cause_of_a_cause_is_a_cause(self) -> None:
        story = Story().view("a b c d", "1.1").send("a", "m1", "causal")
        story.deliver("a b", "m1").send("b", "m2", "causal")
        story.deliver("a b c", "m2").send("c", "m3", "causal")
        story.deliver("a b c", "m3").deliver("c", "m1")
        self.bad(story, 6)

    def test_growing_lamport_stamps_are_good(self) -> None:
        story = three().send("a", "m1", "causal")
        story.deliver("a b c", "m1", lamport=4).send("b", "m2", "total")
        self.good(story.deliver("a b c", "m2", lamport=5))

    def test_lamport_stamps_must_grow(self) -> None:
        story = three().send("a", "m1", "causal")
        story.deliver("a b c", "m1", lamport=4).send("b", "m2", "total")
        self.bad(story.deliver("a b c", "m2", lamport=4), 6)

    def test_lamport_stamps_must_grow_over_views(self) -> None:
        story = three("a b").send("a", "m1", "causal")
        story.deliver("a b", "m1", lamport=4).view("a b", "1.2")
        story.send("b", "m2", "causal").deliver("a b", "m2", lamport=3)
        self.bad(story, 6)

    def test_lamport_stamps_of_one_sender_must_grow(self) -> None:
        story = three("a b").send("a", "m1 m2", "causal")
        story.deliver("a b", "m1", lamport=4)
        self.bad(story.deliver("a b", "m2", lamport=3), 6)

    def test_lamport_stamps_start_afresh_after_a_suspension(self) -> None:
        story = three("a b").send("a", "m1", "causal")
        story.deliver("a b", "m1", lamport=4).tell("b", "suspended", "resumed")
        story.view("a b", "2.1").send("b", "m2", "causal")
        self.good(story.deliver("a b", "m2", lamport=1))

    def test_two_lamport_stamps_of_one_message_are_found(self) -> None:
        story = three("a b").send("a", "m1", "causal")
        story.deliver("a", "m1", lamport=4).deliver("b", "m1", lamport=5)
        self.bad(story, 6)

    def test_lamport_stamps_of_fifo_do_not_count(self) -> None:
        story = three("a b").send("a", "m1", "fifo")
        story.deliver("a b", "m1", lamport=4).send("b", "m2", "causal")
        self.good(story.deliver("a b", "m2", lamport=1))

    def test_message_to_one_is_no_cause(self) -> None:
        story = three().send("a", "m1", "causal", to="b").deliver("b", "m1")
        story.send("b", "m2", "causal").deliver("a b c", "m2")
        self.good(story)

    def test_cause_of_an_older_view_has_come(self) -> None:
        story = three("a b").send("a", "m1", "causal").deliver("a b", "m1")
        story.view("a b c", "1.2").send("b", "m2", "causal")
        self.good(story.deliver("a b c", "m2"))

    def test_refused_send_hides_no_cause(self) -> None:
        story = three().send("a", "m1", "causal").deliver("a b", "m1")
        story.send("b", "m2", "causal", answer="EAGAIN")
        story.send("b", "m3", "causal").deliver("a b", "m3")
        self.bad(story.deliver("c", "m3 m1"), 6)


class Total(Base):
    """V7: the total order."""

    def test_two_orders_before_the_next_view_are_found(self) -> None:
        story = three("a b").send("a", "m1").send("b", "m2")
        story.deliver("a", "m1 m2").deliver("b", "m2 m1")
        self.bad(story.view("a b", "2.1", "a b c"), 7)

    def test_two_orders_at_the_end_are_found(self) -> None:
        story = three("a b").send("a", "m1").send("b", "m2")
        story.deliver("a", "m1 m2").deliver("b", "m2 m1")
        self.bad(story.end("a b"), 7)

    def test_causal_messages_may_be_swapped(self) -> None:
        story = three("a b").send("a", "m1", "causal")
        story.send("b", "m2", "causal")
        story.deliver("a", "m1 m2").deliver("b", "m2 m1")
        self.good(story.end("a b"))

    def test_total_and_safe_messages_have_one_order(self) -> None:
        story = three("a b").send("a", "m1", "total").send("b", "m2", "safe")
        story.deliver("a", "m1 m2").deliver("b", "m2 m1")
        self.bad(story.end("a b"), 7)

    def test_crashed_member_may_have_another_order(self) -> None:
        story = three().send("a", "m1").send("b", "m2").deliver("c", "m1 m2")
        story.tell("c", "crash").deliver("a b", "m2 m1")
        self.good(story.view("a b", "2.1").end("a b"))

    def test_suspended_member_may_have_another_order(self) -> None:
        story = three().send("a", "m1").send("b", "m2").deliver("c", "m1 m2")
        story.tell("c", "suspended", "resumed").deliver("a b", "m2 m1")
        self.good(story.view("a b c", "2.1").end("a b c"))

    def test_order_before_a_safe_message_must_not_differ(self) -> None:
        story = three().send("a", "m1").send("b", "m2")
        story.send("a", "s", "safe").deliver("c", "m1 m2 s")
        story.tell("c", "crash").deliver("a b", "m2 m1 s")
        self.bad(story.view("a b", "2.1").end("a b"), 7)

    def test_order_may_differ_without_the_safe_message(self) -> None:
        story = three().send("a", "m1").send("b", "m2")
        story.send("a", "s", "safe").deliver("c", "m1 m2").tell("c", "crash")
        story.deliver("a b", "m2 m1 s").view("a b", "2.1").end("a b")
        self.good(story)

    def test_crashed_member_may_have_a_lost_message(self) -> None:
        story = three().send("c", "x").deliver("c", "x").send("b", "m2")
        story.send("a", "s", "safe").deliver("c", "m2").tell("c", "crash")
        story.deliver("a b", "m2 s").view("a b", "2.1").end("a b")
        self.good(story)

    def test_longest_order_up_to_a_safe_message_counts(self) -> None:
        story = three().send("a", "s", "safe").send("b", "m1").send("c", "m2")
        story.send("a", "t u", "safe").deliver("c", "s m2 m1 t")
        story.tell("c", "crash").deliver("b", "s m1").tell("b", "crash")
        self.bad(story.deliver("a", "s m1 m2 t u"), 7)

    def test_gap_before_a_safe_message_is_found(self) -> None:
        story = three().send("c", "x").send("b", "m").send("a", "s t", "safe")
        story.deliver("c", "x m s").tell("c", "crash")
        story.deliver("b", "m x").tell("b", "crash")
        self.bad(story.deliver("a", "m s t"), 7)

    def test_order_after_a_safe_message_may_differ(self) -> None:
        story = three().send("a", "s", "safe").deliver("a b c", "s")
        story.send("a", "m1").send("b", "m2").deliver("c", "m1 m2")
        story.tell("c", "crash").deliver("a b", "m2 m1")
        self.good(story.view("a b", "2.1").end("a b"))

    def test_crashed_member_may_stop_before_a_safe_message(self) -> None:
        story = three().send("b", "m1").send("a", "s", "safe")
        story.deliver("c", "m1").tell("c", "crash").deliver("a b", "m1 s")
        self.good(story.view("a b", "2.1").end("a b"))

    def test_order_of_a_crashed_member_counts_up_to_safe(self) -> None:
        story = three().send("b", "m1").send("a", "m2").send("c", "s", "safe")
        story.deliver("c", "m1 m2 s").tell("c", "crash")
        story.deliver("a b", "m2 m1 s").view("a b", "2.1").end("a b")
        self.bad(story, 7)


class Uniform(Base):
    """V8: safe messages."""

    def test_safe_message_only_at_a_crashed_member_is_found(self) -> None:
        story = three().send("c", "s", "safe").deliver("c", "s")
        self.bad(story.tell("c", "crash").view("a b", "2.1"), 8)

    def test_total_message_may_vanish(self) -> None:
        story = three().send("c", "t").deliver("c", "t")
        self.good(story.tell("c", "crash").view("a b", "2.1"))

    def test_safe_message_only_at_a_suspended_one_is_found(self) -> None:
        story = three().send("c", "s", "safe").deliver("c", "s")
        story.tell("c", "suspended", "resumed").view("a b c", "2.1", "a b c")
        self.bad(story, 8)

    def test_suspended_member_may_lack_a_safe_message(self) -> None:
        story = three().send("c", "s", "safe").deliver("a b", "s")
        self.good(story.view("a b", "2.1").tell("c", "suspended"))

    def test_safe_message_of_a_skipped_view_is_found(self) -> None:
        story = three("a b").view("a", "1.2", "a b c").send("a", "s", "safe")
        story.deliver("a", "s").tell("a", "crash").view("b", "2.1", "b c")
        self.bad(story, 8)

    def test_total_message_of_a_skipped_view_may_vanish(self) -> None:
        story = three("a b").view("a", "1.2", "a b c").send("a", "t")
        story.deliver("a", "t").tell("a", "crash").view("b", "2.1", "b c")
        self.good(story)

    def test_safe_message_missing_at_the_end_is_found(self) -> None:
        story = three("a b").send("a", "s", "safe", answer="")
        self.bad(story.deliver("a", "s").end("b"), 8)


class Own(Base):
    """V9: a member's own messages."""

    def test_own_message_missing_before_the_next_view_is_found(self) -> None:
        story = three("a b").send("a", "m1", "none").view("a b", "2.1", "a b")
        self.bad(story, 9, 13)

    def test_own_message_missing_at_the_end_is_found(self) -> None:
        self.bad(three("a").send("a", "m1", "none").end("a"), 9, 13)

    def test_own_message_of_unknown_stamp_missing_is_found(self) -> None:
        story = three("a").send("a", "m1", "none", answer="silent")
        self.bad(story.end("a"), 9, 13)

    def test_own_message_of_a_skipped_view_is_found(self) -> None:
        story = three("a b").send("a", "m1", "none", stamp="1.2")
        self.bad(story.view("a b", "1.3", "a b"), 9)

    def test_crashed_member_may_lack_its_own_message(self) -> None:
        self.good(three("a").send("a", "m1").tell("a", "crash"))

    def test_suspended_member_may_lack_its_own_message(self) -> None:
        story = three("a").send("a", "m1").tell("a", "suspended", "resumed")
        self.good(story.view("a", "2.1").end("a"))

    def test_suspension_before_the_send_excuses_nothing(self) -> None:
        story = three("a").tell("a", "suspended", "resumed")
        story.view("a", "2.1").send("a", "m1").end("a")
        self.bad(story, 9, 13)

    def test_member_that_is_out_may_lack_its_own_message(self) -> None:
        self.good(three("a b").send("a", "m1", "none").tell("a", "left"))
        self.good(three("a b").send("a", "m1", "none").tell("a", "evicted"))

    def test_refused_or_unanswered_message_need_not_come(self) -> None:
        story = three("a").send("a", "m1", answer="EAGAIN")
        story.send("a", "m2", answer="UNKNOWN").send("a", "m3", answer="")
        self.good(story.end("a"))


class Chain(Base):
    """V10: one chain of node views; V11: one view at the end."""

    def test_one_chain_is_good(self) -> None:
        story = Story().epoch("a b c", 1).epoch("a b", 2, 1)
        story.view("a b", "2.1").epoch("a b", 5, 2, "a b c")
        self.good(story.epoch("c", 5, 0, "a b c", inc="c").end("a b"))

    def test_two_views_of_one_epoch_are_found(self) -> None:
        self.bad(Story().epoch("a b", 1).epoch("c", 1), 10)

    def test_two_orders_of_one_epoch_are_found(self) -> None:
        self.bad(Story().epoch("a", 1, 0, "a b").epoch("b", 1, 0, "b a"), 10)

    def test_two_incarnations_in_one_epoch_are_found(self) -> None:
        story = Story().epoch("a b", 1)
        story.lines[-1]["nodes"] = ["1:a", "2:bb"]
        story.lines[-1]["inc"] = "bb"
        self.bad(story, 10)

    def test_node_outside_its_own_view_is_found(self) -> None:
        self.bad(Story().epoch("a", 1, 0, "b c"), 10)

    def test_node_listed_twice_is_found(self) -> None:
        self.bad(Story().epoch("a", 1, 0, "a b a"), 10)

    def test_epochs_must_grow(self) -> None:
        self.bad(Story().epoch("a b", 2).epoch("a b", 1, 0), 10)

    def test_two_successors_are_found(self) -> None:
        story = Story().epoch("a b c d", 1).epoch("a b", 2, 1)
        self.bad(story.epoch("c d", 3, 1), 10)

    def test_old_chain_beside_a_new_one_is_found(self) -> None:
        story = Story().epoch("a b c d", 1).epoch("c d", 3)
        self.bad(story.epoch("a b", 4, 1), 10)

    def test_node_that_starts_alone_is_no_chain(self) -> None:
        story = Story().epoch("a b c", 1).epoch("c", 3)
        self.good(story.epoch("a b", 4, 1, "a b c").epoch("c", 4, 0, "a b c"))

    def test_successor_beside_a_single_node_is_found(self) -> None:
        story = Story().epoch("a b c", 1).epoch("c", 3, 1)
        self.bad(story.epoch("a b", 4, 1), 10)

    def test_each_part_may_go_on_if_no_quorum_is_needed(self) -> None:
        story = Story().epoch("a b c d", 1, quorum=False)
        story.epoch("c d", 3, quorum=False)
        self.good(story.epoch("a b", 4, 1, quorum=False))

    def test_one_number_of_two_parts_is_found(self) -> None:
        story = Story().epoch("a b c d", 1, quorum=False)
        story.epoch("c d", 3, quorum=False)
        self.bad(story.epoch("a b", 3, quorum=False), 10)

    def test_new_chain_after_an_old_one_is_good(self) -> None:
        story = Story().epoch("a b c", 1).epoch("a b", 2, 1)
        self.good(story.epoch("a b c", 3).view("a b", "3.1").end("a b"))

    def test_two_predecessors_are_found(self) -> None:
        story = Story().epoch("a b", 1).epoch("a b", 2, 1)
        story.epoch("a", 3, 2, "a b").epoch("b", 3, 1, "a b")
        self.bad(story, 10)

    def test_newcomer_need_not_know_the_predecessor(self) -> None:
        story = Story().epoch("a b c", 1).epoch("a b", 2, 1)
        self.good(story.epoch("a b c", 3, 2))

    def test_predecessor_must_be_earlier(self) -> None:
        self.bad(Story().epoch("a", 1, 2), 10)
        self.bad(Story().epoch("a", 1, 1), 10)

    def test_two_predecessors_not_seen_are_found(self) -> None:
        self.bad(Story().epoch("a", 3, 1, "a b").epoch("b", 3, 2, "a b"), 10)

    def test_epoch_installed_twice_is_found(self) -> None:
        self.bad(Story().epoch("a", 1).epoch("a", 1), 10)

    def test_lines_without_a_time_may_be_repeated(self) -> None:
        story = Story().epoch("a", 1, at=None).epoch("a", 2, 1, at=None)
        self.good(story.epoch("a", 1, at=None))

    def test_lines_are_sorted_by_time(self) -> None:
        story = Story().epoch("a", 2, 1, at=7).epoch("a", 1, at=5)
        self.good(story)

    def test_repeated_line_that_differs_is_found(self) -> None:
        story = Story().epoch("a", 1, at=None).epoch("a", 2, at=None)
        self.bad(story.epoch("a", 1, 0, "a b", at=None), 10)

    def test_crashed_member_may_be_of_an_older_epoch(self) -> None:
        story = Story().epoch("a b c", 1).epoch("b c", 2, 1).view("a", "1.1")
        story.tell("a", "crash").view("b c", "2.1").tell("d", "left")
        self.good(story.end("b c"))

    def test_two_chains_at_the_end_are_found(self) -> None:
        story = Story().epoch("a", 1).epoch("b", 2).view("a", "1.1")
        story.view("b", "2.1")
        self.bad(story.end("a b"), 10, 11)

    def test_member_outside_the_node_view_is_found(self) -> None:
        story = Story().epoch("a b", 1).view("a b c", "1.1")
        self.bad(story, 10)

    def test_two_successors_of_a_group_view_are_found(self) -> None:
        story = three("a b").view("a", "2.1").view("a", "4.1")
        self.bad(story.view("b", "3.1", "b"), 10)

    def test_view_of_a_crashed_member_may_be_skipped(self) -> None:
        story = three("a b").view("a", "1.2", "a b c").tell("a", "crash")
        self.good(story.view("b", "2.1").end("b"))

    def test_views_of_a_crashed_member_may_be_skipped(self) -> None:
        story = three("a b").view("a", "1.2", "a b c").view("a", "1.3")
        self.good(story.tell("a", "crash").view("b", "2.1").end("b"))

    def test_skipped_view_that_had_a_successor_is_found(self) -> None:
        story = three("a b").view("a", "1.2").view("a", "2.1")
        self.bad(story.tell("a", "crash").view("b", "3.1").end("b"), 10)

    def test_two_views_at_the_end_are_found(self) -> None:
        story = three("a b").view("a", "1.2").end("a").end("b")
        self.bad(story, 11)

    def test_member_without_a_view_at_the_end_is_found(self) -> None:
        story = three("a b").tell("c", "end")
        self.bad(story.end("a b"), 11)

    def test_member_not_resumed_at_the_end_is_found(self) -> None:
        story = three("a b").tell("b", "suspended").end("a b")
        self.bad(story, 11)

    def test_member_may_be_resumed_in_its_view(self) -> None:
        story = three("a b").tell("b", "suspended", "resumed").end("a b")
        self.good(story)

    def test_member_resumed_in_an_old_view_is_found(self) -> None:
        story = three("a b").tell("b", "suspended", "resumed")
        self.bad(story.view("a", "2.1", "a b").end("a b"), 11)


class Loss(Base):
    """V13: messages that were accepted arrive."""

    def test_message_lost_at_one_member_is_found(self) -> None:
        story = three().send("a", "m1", "none").deliver("a b", "m1")
        self.bad(story.end("a b c"), 2, 13)

    def test_message_lost_at_all_members_is_found(self) -> None:
        story = three().send("a", "m1", "none").end("a b c")
        self.bad(story, 9, 13)

    def test_message_lost_before_the_next_view_is_found(self) -> None:
        story = three().send("a", "m1", "none").view("a b c", "2.1")
        self.bad(story, 9, 13)

    def test_message_of_a_crashed_sender_may_be_lost(self) -> None:
        story = three().send("a", "m1", "none").tell("a", "crash")
        self.good(story.view("b c", "2.1").end("b c"))

    def test_message_lost_after_its_sender_left_is_found(self) -> None:
        story = three().send("a", "m1", "none").view("a", "1.2", "b c")
        story.tell("a", "left").view("b c", "1.2").end("b c")
        self.bad(story, 9, 13)

    def test_message_of_a_leaver_cut_off_may_be_lost(self) -> None:
        story = three().send("a", "m1", "none").tell("a", "left")
        self.good(story.view("b c", "1.2").view("b c", "2.1").end("b c"))

    def test_message_of_an_evicted_sender_may_be_lost(self) -> None:
        story = three().send("a", "m1", "none").tell("a", "evicted")
        self.good(story.view("b c", "1.2").end("b c"))

    def test_message_of_a_suspended_sender_may_be_lost(self) -> None:
        story = three().send("a", "m1", "none").tell("a", "suspended")
        self.good(story.view("b c", "2.1").end("b c"))

    def test_lost_message_to_one_is_found(self) -> None:
        self.bad(three("a b").send("a", "m1", to="b").end("a b"), 13)

    def test_refused_message_to_one_may_be_lost(self) -> None:
        story = three("a b").send("a", "m1", to="b", answer="EAGAIN")
        self.good(story.send("a", "m2", to="b", answer="").end("a b"))

    def test_lost_message_to_one_of_unknown_stamp_is_found(self) -> None:
        story = three("a b").send("a", "m1", to="b", answer="silent")
        self.bad(story.end("a b"), 13)

    def test_message_to_its_own_sender_is_good(self) -> None:
        story = three("a b").send("a", "m1", to="a").deliver("a", "m1")
        self.good(story.end("a b"))

    def test_message_to_one_that_is_gone_may_be_lost(self) -> None:
        story = three("a b").send("a", "m1", to="b").view("a", "2.1", "a")
        self.good(story.end("a"))

    def test_message_to_a_suspended_one_may_be_lost(self) -> None:
        story = three("a b").send("a", "m1", to="b")
        story.tell("b", "suspended", "resumed")
        self.good(story.view("a b", "2.1").end("a b"))

    def test_suspension_before_the_send_excuses_no_loss(self) -> None:
        story = three("a b").tell("b", "suspended", "resumed")
        story.view("a b", "2.1").send("a", "m1", to="b").end("a b")
        self.bad(story, 13)

    def test_message_to_one_of_a_suspended_one_may_be_lost(self) -> None:
        story = three("a b").send("a", "m1", to="b")
        story.tell("a", "suspended", "resumed")
        self.good(story.view("a b", "2.1").end("a b"))


class States(Base):
    """V12: state transfer."""

    def test_states_of_a_view_are_equal(self) -> None:
        story = three()
        story.add("state", "a", view="1.1", sum=5)
        story.add("state", "b", view="1.1", sum=5)
        self.good(story)
        story.add("state", "c", view="1.1", sum=6)
        self.bad(story, 12)

    def test_donor_has_the_state(self) -> None:
        story = three()
        story.add("state", "a", view="1.1", sum=5)
        story.add("gives", "a", view="1.1")
        self.good(story)
        story.add("gives", "b", view="1.1")
        self.bad(story, 12)


if __name__ == "__main__":
    unittest.main()
