# SPDX-License-Identifier: BSD-3-Clause
# Safety rules broken on purpose, each in a `troupe` of its own that the laboratory must find out. One object with the
# wrong source stands in front of the libraries, so that its definitions are the ones that count.
# A rule that only a crafted order of messages can break names a UNIT_TEST instead of a scenario.
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)

function(troupe_mutation name)
  cmake_parse_arguments(of "" "SOURCE;FIND;REPLACE;SCENARIO;CHECK;SEEDS;UNIT_TEST" "" ${ARGN})
  # In a unity build the original would come with its neighbours, and define everything twice.
  set_source_files_properties(${CMAKE_SOURCE_DIR}/${of_SOURCE} DIRECTORY ${CMAKE_SOURCE_DIR}/actors
    PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  set(mutated ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
  add_custom_command(OUTPUT ${mutated}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/mutate.py ${CMAKE_SOURCE_DIR}/${of_SOURCE} ${mutated}
      ${of_FIND} ${of_REPLACE}
    DEPENDS ${CMAKE_SOURCE_DIR}/${of_SOURCE} ${CMAKE_CURRENT_SOURCE_DIR}/mutate.py VERBATIM)
  add_executable(mutant_${name} ${mutated})
  set_target_properties(mutant_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
  if(of_UNIT_TEST)
    target_sources(mutant_${name} PRIVATE ${CMAKE_SOURCE_DIR}/tests/unit/${of_UNIT_TEST})
    target_link_libraries(mutant_${name} PRIVATE troupe_test_support Catch2::Catch2WithMain)
    target_compile_options(mutant_${name} PRIVATE -O0)
    set_target_properties(mutant_${name} PROPERTIES UNITY_BUILD OFF) # the check of the syntax generates no mutants
    add_test(NAME "mutation: ${name} is caught" COMMAND mutant_${name} ${of_CHECK})
    set_tests_properties("mutation: ${name} is caught" PROPERTIES PASS_REGULAR_EXPRESSION "FAILED:\n  (CHECK|REQUIRE)")
  else()
    target_link_libraries(mutant_${name} PRIVATE troupe_main)
    add_test(NAME "mutation: ${name} is caught"
      COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/caught.py $<TARGET_FILE:mutant_${name}>
        ${CMAKE_SOURCE_DIR}/tools/lab/scenarios/${of_SCENARIO}.toml ${of_CHECK} ${of_SEEDS})
  endif()
  set_tests_properties("mutation: ${name} is caught" PROPERTIES LABELS mutation TIMEOUT 240 PROCESSORS ${whole_core})
endfunction()

troupe_mutation(wrong_quorum SOURCE actors/agreement/group/quorum.cpp
  FIND "return 2 * members / 3 + 1;" REPLACE "return members / 3 + 1;"
  SCENARIO equivocating-source CHECK agreement SEEDS 50)
troupe_mutation(skipped_lock SOURCE actors/agreement/broadcast/locks.cpp
  FIND "journal_.write(std::move(promised));" REPLACE "memory_.remember(std::move(promised));"
  SCENARIO crashes CHECK locked-first SEEDS 20)
troupe_mutation(sent_before_sync SOURCE actors/agreement/journal.cpp
  FIND "waiting_.front().position <= synced_" REPLACE "true"
  SCENARIO crashes CHECK locked-first SEEDS 20)
# A restarted replica does not know what it has sent to the disk.
troupe_mutation(forgotten_lock SOURCE actors/agreement/broadcast/operations.cpp
  FIND "for (const auto& [sequence, lock] : own.locks)" REPLACE "for (const auto& [sequence, lock] : source_memory{}.locks)"
  SCENARIO crash-while-storing CHECK no-double-echo SEEDS 50)
troupe_mutation(forged_vote_accepted SOURCE actors/agreement/group/voting.cpp
  FIND "if (!valid)" REPLACE "if (!valid && checks.empty())"
  SCENARIO forged-votes CHECK votes-cast SEEDS 50)
troupe_mutation(approvals_not_counted SOURCE actors/agreement/group/approval_rules.cpp
  FIND "counted.size() >= approvals_needed(now.voters().size())" REPLACE "true"
  SCENARIO takeover CHECK no-takeover SEEDS 20)
troupe_mutation(approval_used_twice SOURCE actors/agreement/group/approval_rules.cpp
  FIND "now.history.lower_bound(given.first)" REPLACE "now.history.end()"
  SCENARIO takeover CHECK no-takeover SEEDS 50)
troupe_mutation(precommit_locks_nothing SOURCE actors/agreement/group/rounds.cpp
  FIND "lock->gen == view_.gen.next()" REPLACE "lock->gen == view_.gen"
  UNIT_TEST actors/agreement/group/rounds_test.cpp CHECK "rounds: a lock outlives*")
troupe_mutation(premature_prune SOURCE actors/agreement/checkpoint/checkpoint_records.cpp
  FIND "return !slot || slot->sequence > at(covered, slot->source);"
  REPLACE "return !slot || slot->sequence > at(covered, slot->source) + 4;"
  SCENARIO crashes CHECK durability SEEDS 100)
troupe_mutation(totality_dropped SOURCE actors/agreement/sync/totality.cpp
  FIND "if (help(peer, state) ||" REPLACE "if (peer.empty() ||"
  SCENARIO withheld-certificate-quick CHECK liveness SEEDS 5)
troupe_mutation(unheeded_import SOURCE actors/agreement/sync/lock_import.cpp
  FIND "one.header.sequence == header.sequence && one.header != header" REPLACE "header.sequence == 0"
  SCENARIO joiners-without-locks CHECK agreement SEEDS 10)
troupe_mutation(false_part_paid SOURCE actors/blocks/payments/purchases.cpp
  FIND "if (!part.has_passed)" REPLACE "if (part.bytes == 0)"
  SCENARIO payments-liars CHECK fair-payments SEEDS 20)
troupe_mutation(unmended_record SOURCE actors/store/segments/value_log.cpp
  FIND "mend_record(damaged)" REPLACE "mend_record(byte_view{damaged}.first(0))"
  SCENARIO stores-flipped-bits CHECK damage-small SEEDS 20)
troupe_mutation(unrepaired_damage SOURCE actors/chunks/store/chunk_store.cpp
  FIND "std::exchange(damage_told_, values_->forgotten()) != values_->forgotten()" REPLACE "false"
  SCENARIO uploads-damage CHECK acknowledged-readable SEEDS 20)
troupe_mutation(acknowledged_too_early SOURCE actors/chunks/sync/handover.cpp
  FIND "if (fewest_holders(sent, false, now).size() >= copies)" REPLACE "if (fewest_holders(sent, true, now).size() >= copies)"
  SCENARIO uploads-slow-links CHECK acknowledged-readable SEEDS 20)
troupe_mutation(takeover_before_sync SOURCE actors/chunks/custody/custody_store.cpp
  FIND "durable = appended.and_then(" REPLACE "durable = true ? appended : appended.and_then("
  SCENARIO insured-crashes CHECK no-false-guilt SEEDS 50)
troupe_mutation(continuity_unchecked SOURCE actors/chunks/custody/taker.cpp
  FIND "is_fork(known.latest, next)" REPLACE "false"
  SCENARIO insured-fork CHECK no-false-guilt SEEDS 5)
troupe_mutation(answer_before_commit SOURCE actors/durable/shard/turn_scheduler.cpp
  FIND "if (is_in_memory)" REPLACE "if (is_in_memory || is_change)"
  SCENARIO durable-crashes CHECK linearizable SEEDS 20)
troupe_mutation(forgotten_broadcast SOURCE actors/broadcast/deduplicator.cpp
  FIND "kept_->seen.insert(ended.copy_key, now)" REPLACE "kept_->seen.clear()"
  SCENARIO gossip-spammers CHECK delivered-once SEEDS 5)
troupe_mutation(message_before_commit SOURCE actors/durable/shard/shard.cpp
  FIND "out_.hold(std::move(messages));" REPLACE "out_.emit(std::move(messages));"
  SCENARIO durable-crashes CHECK exactly-once SEEDS 50)
troupe_mutation(epoch_unchecked SOURCE actors/durable/store/local_store.cpp
  FIND "is_current(lease_of(each.shard), each.epoch)" REPLACE "result<bool>{true}"
  SCENARIO durable-takeovers CHECK linearizable SEEDS 20)
troupe_mutation(read_without_epoch SOURCE actors/durable/shard/turn_scheduler.cpp
  FIND "if (is_in_memory)" REPLACE "if (is_in_memory || (!is_change && call.request->idempotency_key.empty()))"
  SCENARIO durable-takeovers CHECK linearizable SEEDS 50)
troupe_mutation(lost_call_counts_as_untouched SOURCE actors/durable/calls/open_calls.cpp
  FIND "call.latest.is_doubtful |= call.holder != nobody" REPLACE "call.latest.is_doubtful |= false"
  SCENARIO durable-partitions CHECK exactly-once SEEDS 50)
troupe_mutation(repeats_undetected SOURCE actors/durable/shard/repeated_calls.cpp
  FIND "first != kept.answers.end()" REPLACE "first != kept.answers.end() && has_key"
  SCENARIO durable-crashes CHECK exactly-once SEEDS 20)
troupe_mutation(idempotency_key_ignored SOURCE actors/durable/shard/repeated_calls.cpp
  FIND "first != kept.answers.end()" REPLACE "first != kept.answers.end() && !has_key"
  SCENARIO durable-crashes CHECK exactly-once SEEDS 20)
troupe_mutation(new_key_misses_filter SOURCE actors/durable/shard/answer_cache.cpp
  FIND "sweep_->seen().add(key)" REPLACE "sweep_->seen()"
  UNIT_TEST actors/durable/shard/dispatcher_test.cpp CHECK "dispatcher: after a sweep*")
# One bad durable actor harms only itself: by a slow handler, a flood on a link, a hanging task, or a wrong clock.
troupe_mutation(slow_handler_stops_shard SOURCE actors/durable/shard/turn_scheduler.cpp
  FIND "++of_kind >= shard_turns_max" REPLACE "++of_kind >= 1"
  SCENARIO durable-slow-handlers CHECK handled-in-time SEEDS 10)
troupe_mutation(late_transfer_repeated SOURCE actors/durable/shard/shipper.cpp
  FIND "!in_transit_.contains(receiver)"
  REPLACE "!in_transit_.contains(receiver) || in_transit_.at(receiver).pause > first_probe_after"
  SCENARIO durable-narrow-links CHECK sent-once SEEDS 10)
troupe_mutation(time_limit_ignored SOURCE actors/durable/shard/stored_tasks.cpp
  FIND "return order.to == work.to &&" REPLACE "return order.limit_ms == 0 && order.to == work.to &&"
  SCENARIO durable-hanging-tasks CHECK handled-in-time SEEDS 10)
troupe_mutation(timers_follow_wall_clock SOURCE actors/durable/shard/turn_scheduler.cpp
  FIND "due->time_ms > at.data.clock().time_ms()" REPLACE "due->time_ms > at.data.clock().wall_ms()"
  SCENARIO durable-clock-steps CHECK handled-in-time SEEDS 20)
# A store that has gone back in time: a worker must notice its own loss, and that of a message's sender.
troupe_mutation(own_loss_unnoticed SOURCE actors/durable/store/bookmarks.cpp
  FIND "required_[written.writer] = written.number" REPLACE "required_.erase(written.writer)"
  SCENARIO durable-rollbacks CHECK exactly-once SEEDS 20)
troupe_mutation(senders_loss_unnoticed SOURCE actors/durable/store/bookmarks.cpp
  FIND "std::max(required_[writer], number)" REPLACE "0 * number"
  SCENARIO durable-rollbacks CHECK exactly-once SEEDS 200)
troupe_mutation(missed_message_passed SOURCE actors/durable/shard/turn_scheduler.cpp
  FIND " || std::ranges::any_of(running_, &running_turn::is_unreceived))" REPLACE ")"
  SCENARIO durable-collections CHECK exactly-once SEEDS 50)
troupe_mutation(event_before_commit SOURCE actors/durable/events/log_watches.cpp
  FIND "at.out.hold(" REPLACE "at.out.emit("
  SCENARIO durable-collections CHECK ledger-entries-right SEEDS 50)
troupe_mutation(rollback_hidden_from_readers SOURCE actors/durable/store/entries.cpp
  FIND "from.number <= own[1].number" REPLACE "true"
  SCENARIO durable-rollbacks CHECK ledger-entries-right SEEDS 50)
troupe_mutation(index_entry_in_later_commit SOURCE actors/durable/shard/shard_data.cpp
  FIND "return std::exchange(next_, {})"
  REPLACE "store_job later$<SEMICOLON> const auto entry = changes.lower_bound(std::string{index_prefix})$<SEMICOLON> \
    if (changes.size() > 1 && entry != changes.end() && entry->first.front() == index_prefix) \
      { later.commit.changes.insert(changes.extract(entry))$<SEMICOLON> } \
    return std::exchange(next_, later)"
  SCENARIO durable-collections CHECK shards-consistent SEEDS 50)
troupe_mutation(step_sent_in_replay SOURCE actors/durable/flows/flow_turns.cpp
  FIND "frame->replay(stored)"
  REPLACE "auto first = stored.journal.at(0)$<SEMICOLON> first.steps.clear()$<SEMICOLON> \
    if (!flow.frame) { const auto before = draft_.save()$<SEMICOLON> \
      flow_frame{*job_.of, flow.record, false}.run(first, draft_)$<SEMICOLON> auto sent = draft_.result.orders$<SEMICOLON> \
      while (sent.size() > before.orders && sent.back().role != letter_role::message) sent.pop_back()$<SEMICOLON> \
      draft_.restore(before)$<SEMICOLON> draft_.result.orders = sent$<SEMICOLON> } frame->replay(stored)"
  SCENARIO durable-flows CHECK ledger-flows-right SEEDS 50)
troupe_mutation(results_replayed_in_other_order SOURCE actors/durable/flows/flow_turns.cpp
  FIND "frame->replay(stored)"
  REPLACE "std::ranges::sort(stored.journal, {}, &journal_turn::woken_by)$<SEMICOLON> frame->replay(stored)"
  SCENARIO durable-flows CHECK flows-end SEEDS 50)
troupe_mutation(journal_in_later_commit SOURCE actors/durable/shard/shard_data.cpp
  FIND "return std::exchange(next_, {})"
  REPLACE "store_job later$<SEMICOLON> const auto entry = changes.lower_bound(std::string{garbage_prefix})$<SEMICOLON> \
    if (changes.size() > 1 && entry != changes.begin() && std::prev(entry)->first.front() == flow_prefix) \
      { later.commit.changes.insert(changes.extract(std::prev(entry)))$<SEMICOLON> } \
    return std::exchange(next_, later)"
  SCENARIO durable-flows CHECK flows-end SEEDS 50)
troupe_mutation(outdated_entry_cached SOURCE actors/durable/collections/stored_entries.cpp
  FIND "newer.lower_bound(loaded.key)" REPLACE "newer.end()"
  SCENARIO durable-collections CHECK ledger-entries-right SEEDS 50)
troupe_mutation(cancelled_task_begins SOURCE actors/durable/shard/task_starter.cpp
  FIND "!data.tasks().cancellation_of(key, *work, now_ms)" REPLACE "true"
  SCENARIO durable-cancellations CHECK cancelled-tasks-stop SEEDS 20)
troupe_mutation(cleanup_cut_short SOURCE actors/durable/flows/flow_ownership.cpp
  FIND "if (is_delivered) {" REPLACE "if (own.must_cancel && own.cleans_up()) { throw cancelled{}$<SEMICOLON> } if (is_delivered) {"
  SCENARIO durable-cancellations CHECK ledger-bookings-right SEEDS 20)
troupe_mutation(place_freed_before_try_ends SOURCE actors/durable/shard/task_starter.cpp
  FIND "at.data.replace_task(key, *work, marked)" REPLACE "marked.has_place = false$<SEMICOLON> at.data.replace_task(key, *work, marked)"
  SCENARIO durable-cancellations CHECK limits-kept SEEDS 20)
