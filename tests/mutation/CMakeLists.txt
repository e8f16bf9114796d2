# SPDX-License-Identifier: BSD-3-Clause
# Safety rules broken on purpose, which the laboratory must find out. The program `mutant` is a `troupe` with all of them, and
# TROUPE_MUTATION turns one on. Its copies of the sources stand in front of the libraries, so their definitions count.
# A rule that only a crafted order of messages can break names a UNIT_TEST instead of a scenario.
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)

add_library(mutated_sources OBJECT)
target_link_libraries(mutated_sources PRIVATE troupe_interface ${troupe_private_libraries})
target_compile_options(mutated_sources PRIVATE -w)
troupe_precompile(actor mutated_sources)
add_executable(mutant $<TARGET_OBJECTS:mutated_sources>)
target_link_libraries(mutant PRIVATE troupe_main)
add_executable(mutant_unit_tests $<TARGET_OBJECTS:mutated_sources> $<TARGET_OBJECTS:unit_tests>)
target_link_libraries(mutant_unit_tests PRIVATE $<TARGET_PROPERTY:unit_tests,LINK_LIBRARIES>)
set_target_properties(mutant mutant_unit_tests PROPERTIES LINKER_LANGUAGE CXX RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})

function(troupe_mutation name)
  cmake_parse_arguments(of "" "SOURCE;EXPRESSION;STATEMENT;BECOMES;SCENARIO;CHECK;SEEDS;UNIT_TEST" "" ${ARGN})
  set(mutated_files ${mutated_files} ${of_SOURCE} PARENT_SCOPE)
  set(form STATEMENT)
  if(DEFINED of_EXPRESSION)
    set(form EXPRESSION)
  endif()
  set(mutations_of_${of_SOURCE} ${mutations_of_${of_SOURCE}} ${name} ${form} ${of_${form}} ${of_BECOMES} PARENT_SCOPE)
  set(test "mutation: ${name} is caught")
  if(of_UNIT_TEST)
    add_test(NAME ${test} COMMAND mutant_unit_tests ${of_UNIT_TEST})
    set_tests_properties(${test} PROPERTIES PASS_REGULAR_EXPRESSION "FAILED:\n  (CHECK|REQUIRE)")
  else()
    add_test(NAME ${test} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/caught.py $<TARGET_FILE:mutant>
      ${CMAKE_SOURCE_DIR}/tools/lab/scenarios/${of_SCENARIO}.toml ${of_CHECK} ${of_SEEDS})
  endif()
  set_tests_properties(${test} PROPERTIES LABELS mutation TIMEOUT 240 PROCESSORS ${whole_core} ENVIRONMENT TROUPE_MUTATION=${name})
endfunction()

troupe_mutation(wrong_quorum SOURCE actors/agreement/group/quorum.cpp
  EXPRESSION "2 * members / 3 + 1" BECOMES "members / 3 + 1"
  SCENARIO equivocating-source CHECK agreement SEEDS 50)
troupe_mutation(skipped_lock SOURCE actors/agreement/broadcast/locks.cpp
  STATEMENT "journal_.write(std::move(promised))" BECOMES "memory_.remember(std::move(promised))"
  SCENARIO crashes CHECK locked-first SEEDS 20)
troupe_mutation(sent_before_sync SOURCE actors/agreement/journal.cpp
  EXPRESSION "waiting_.front().position <= synced_" BECOMES "true"
  SCENARIO crashes CHECK locked-first SEEDS 20)
# A restarted replica does not know what it has sent to the disk.
troupe_mutation(forgotten_lock SOURCE actors/agreement/broadcast/operations.cpp
  EXPRESSION "slots_.try_emplace(sequence, lock).second" BECOMES "false"
  SCENARIO crash-while-storing CHECK no-double-echo SEEDS 50)
troupe_mutation(forged_vote_accepted SOURCE actors/agreement/group/voting.cpp
  STATEMENT "return out_.refuse(from, membership_errc::signature)" BECOMES "if (checks.empty()) { return out_.refuse(from, membership_errc::signature)$<SEMICOLON> }"
  SCENARIO forged-votes CHECK votes-cast SEEDS 50)
troupe_mutation(approvals_not_counted SOURCE actors/agreement/group/approval_rules.cpp
  EXPRESSION "counted.size() >= needed_for(counted, now)" BECOMES "true"
  SCENARIO takeover CHECK no-takeover SEEDS 20)
troupe_mutation(approval_used_twice SOURCE actors/agreement/group/approval_rules.cpp
  EXPRESSION "now.history.lower_bound(given.first)" BECOMES "now.history.end()"
  SCENARIO takeover CHECK no-takeover SEEDS 50)
troupe_mutation(old_ids_forgotten SOURCE actors/agreement/broadcast/operations.cpp
  EXPRESSION "(lacks_ids() || may_lack_slots())" BECOMES "may_lack_slots()"
  UNIT_TEST "years: no honest*")
troupe_mutation(repeated_id_is_new SOURCE actors/agreement/broadcast/operations.cpp
  EXPRESSION "known == nullptr && queued == nullptr" BECOMES "queued == nullptr"
  UNIT_TEST "years: no honest*")
troupe_mutation(last_slot_not_awaited SOURCE actors/agreement/broadcast/operations.cpp
  EXPRESSION "!knows_last_slot() || awaits_settlement()" BECOMES "awaits_settlement()"
  UNIT_TEST "years: no honest*")
troupe_mutation(new_key_opens_again SOURCE actors/agreement/types/accounts_outlook.cpp
  EXPRESSION "open() || account_to_inherit()" BECOMES "open()"
  UNIT_TEST "new key: gets no second*")
troupe_mutation(old_key_not_settled SOURCE actors/agreement/broadcast/locks.cpp
  EXPRESSION "!has_settled_before(source, memory_, imports_)" BECOMES "false"
  UNIT_TEST "new key: gets no echo*")
troupe_mutation(few_deny_a_slot SOURCE actors/agreement/sync/lock_denials.cpp
  EXPRESSION "witnesses(members.size())" BECOMES "2"
  UNIT_TEST "new key: does without*")
troupe_mutation(inheritance_counts_twice SOURCE actors/agreement/types/accounts_outlook.cpp
  STATEMENT "left += of_.at(earlier.from).balance" BECOMES "left += 2 * of_.at(earlier.from).balance"
  UNIT_TEST "new key: keeps the account*")
troupe_mutation(precommit_locks_nothing SOURCE actors/agreement/group/rounds.cpp
  EXPRESSION "lock->gen == view_.gen.next()" BECOMES "lock->gen == view_.gen"
  UNIT_TEST "rounds: a lock outlives*")
troupe_mutation(premature_prune SOURCE actors/agreement/checkpoint/checkpoint_records.cpp
  EXPRESSION "slot->sequence > at(covered, slot->source)"
  BECOMES "slot->sequence > at(covered, slot->source) + 4"
  SCENARIO crashes CHECK durability SEEDS 100)
troupe_mutation(totality_dropped SOURCE actors/agreement/sync/totality.cpp
  EXPRESSION "help(peer, state)" BECOMES "peer.empty()"
  SCENARIO withheld-certificate-quick CHECK liveness SEEDS 5)
troupe_mutation(unheeded_import SOURCE actors/agreement/sync/lock_import.cpp
  EXPRESSION "one.header.sequence == header.sequence && one.header != header" BECOMES "header.sequence == 0"
  SCENARIO joiners-without-locks CHECK agreement SEEDS 10)
troupe_mutation(false_part_paid SOURCE actors/blocks/payments/purchases.cpp
  EXPRESSION "!part.has_passed" BECOMES "part.bytes == 0"
  SCENARIO payments-liars CHECK fair-payments SEEDS 20)
troupe_mutation(unmended_record SOURCE actors/store/segments/value_log.cpp
  EXPRESSION "mend_record(damaged)" BECOMES "mend_record(byte_view{damaged}.first(0))"
  SCENARIO stores-flipped-bits CHECK damage-small SEEDS 20)
troupe_mutation(second_claim_unlisted SOURCE actors/chunks/store/chunk_intake.cpp
  EXPRESSION "needs_listing(offered[i], claim)" BECOMES "store_result<bool>{false}"
  UNIT_TEST "claims: no lie deletes*")
troupe_mutation(unrepaired_damage SOURCE actors/chunks/store/chunk_store.cpp
  EXPRESSION "std::exchange(damage_told_, values_->forgotten()) != values_->forgotten()" BECOMES "false"
  SCENARIO uploads-damage CHECK acknowledged-readable SEEDS 20)
troupe_mutation(acknowledged_too_early SOURCE actors/chunks/sync/handover.cpp
  EXPRESSION "fewest_holders(sent, false, now).size() >= copies" BECOMES "fewest_holders(sent, true, now).size() >= copies"
  SCENARIO uploads-slow-links CHECK acknowledged-readable SEEDS 20)
troupe_mutation(takeover_before_sync SOURCE actors/chunks/custody/custody_store.cpp
  EXPRESSION "appended.and_then([&] { return sync()$<SEMICOLON> })" BECOMES "appended"
  SCENARIO insured-crashes CHECK no-false-guilt SEEDS 50)
troupe_mutation(continuity_unchecked SOURCE actors/chunks/custody/taker.cpp
  EXPRESSION "is_fork(known.latest, next)" BECOMES "false"
  SCENARIO insured-fork CHECK no-false-guilt SEEDS 5)
troupe_mutation(answer_before_commit SOURCE actors/durable/shard/turn_scheduler.cpp
  STATEMENT "out.hold(std::move(answer), is_change ? made : none)"
  BECOMES "if (is_change) out.emit(std::move(answer))$<SEMICOLON> else out.hold(std::move(answer), none)"
  SCENARIO durable-crashes CHECK linearizable SEEDS 20)
troupe_mutation(forgotten_broadcast SOURCE actors/broadcast/deduplicator.cpp
  STATEMENT "kept_->seen.insert(ended.copy_key, now)" BECOMES "kept_->seen.clear()"
  SCENARIO gossip-spammers CHECK delivered-once SEEDS 5)
troupe_mutation(message_before_commit SOURCE actors/durable/shard/shard.cpp
  STATEMENT "out_.hold(std::move(messages))" BECOMES "out_.emit(std::move(messages))"
  SCENARIO durable-crashes CHECK exactly-once SEEDS 50)
troupe_mutation(epoch_unchecked SOURCE actors/durable/store/local_store.cpp
  EXPRESSION "is_current(lease_of(each.shard), each.epoch)" BECOMES "result<bool>{true}"
  SCENARIO durable-takeovers CHECK linearizable SEEDS 20)
troupe_mutation(read_without_epoch SOURCE actors/durable/shard/turn_scheduler.cpp
  STATEMENT "out.hold(std::move(answer), is_change ? made : none)"
  BECOMES "if (!is_change && call.request->idempotency_key.empty()) out.emit(std::move(answer))$<SEMICOLON> \
    else out.hold(std::move(answer), is_change ? made : none)"
  SCENARIO durable-takeovers CHECK linearizable SEEDS 50)
troupe_mutation(lost_call_counts_as_untouched SOURCE actors/durable/calls/open_calls.cpp
  STATEMENT "call.latest.is_doubtful |= call.holder != nobody" BECOMES "call.latest.is_doubtful |= false"
  SCENARIO durable-partitions CHECK exactly-once SEEDS 50)
troupe_mutation(repeats_undetected SOURCE actors/durable/shard/repeated_calls.cpp
  EXPRESSION "first != kept.answers.end()" BECOMES "first != kept.answers.end() && has_key"
  SCENARIO durable-crashes CHECK exactly-once SEEDS 20)
troupe_mutation(idempotency_key_ignored SOURCE actors/durable/shard/repeated_calls.cpp
  EXPRESSION "first != kept.answers.end()" BECOMES "first != kept.answers.end() && !has_key"
  SCENARIO durable-crashes CHECK exactly-once SEEDS 20)
troupe_mutation(new_key_misses_filter SOURCE actors/durable/shard/answer_cache.cpp
  STATEMENT "sweep_->seen().add(key)" BECOMES "sweep_->seen()"
  UNIT_TEST "dispatcher: after a sweep*")
# One bad durable actor harms only itself: by a slow handler, a flood on a link, a hanging task, or a wrong clock.
troupe_mutation(slow_handler_stops_shard SOURCE actors/durable/shard/turn_scheduler.cpp
  EXPRESSION "++of_kind >= shard_turns_max" BECOMES "++of_kind >= 1"
  SCENARIO durable-slow-handlers CHECK handled-in-time SEEDS 10)
troupe_mutation(late_transfer_repeated SOURCE actors/durable/shard/shipper.cpp
  EXPRESSION "!in_transit_.contains(receiver)"
  BECOMES "!in_transit_.contains(receiver) || in_transit_.at(receiver).pause > first_probe_after"
  SCENARIO durable-narrow-links CHECK sent-once SEEDS 10)
troupe_mutation(time_limit_ignored SOURCE actors/durable/shard/stored_tasks.cpp
  EXPRESSION "order.to == work.to" BECOMES "order.limit_ms == 0 && order.to == work.to"
  SCENARIO durable-hanging-tasks CHECK handled-in-time SEEDS 10)
troupe_mutation(timers_follow_wall_clock SOURCE actors/durable/shard/turn_scheduler.cpp
  EXPRESSION "due->time_ms > at.data.clock().time_ms()" BECOMES "due->time_ms > at.data.clock().wall_ms()"
  SCENARIO durable-clock-steps CHECK handled-in-time SEEDS 20)
# A store that has gone back in time: a worker must notice its own loss, and that of a message's sender.
troupe_mutation(own_loss_unnoticed SOURCE actors/durable/store/bookmarks.cpp
  STATEMENT "required_[written.writer] = written.number" BECOMES "required_.erase(written.writer)"
  SCENARIO durable-rollbacks CHECK exactly-once SEEDS 20)
troupe_mutation(senders_loss_unnoticed SOURCE actors/durable/store/bookmarks.cpp
  EXPRESSION "std::max(required_[writer], number)" BECOMES "0 * number"
  SCENARIO durable-rollbacks CHECK exactly-once SEEDS 200)
troupe_mutation(missed_message_passed SOURCE actors/durable/shard/turn_scheduler.cpp
  EXPRESSION "std::ranges::any_of(running_, &running_turn::is_unreceived)" BECOMES "false"
  SCENARIO durable-collections CHECK exactly-once SEEDS 50)
troupe_mutation(event_before_commit SOURCE actors/durable/events/log_watches.cpp
  STATEMENT "at.out.hold(watch_ended(one.call, std::move(outcome)))" BECOMES "at.out.emit(watch_ended(one.call, std::move(outcome)))"
  SCENARIO durable-collections CHECK ledger-entries-right SEEDS 50)
troupe_mutation(rollback_hidden_from_readers SOURCE actors/durable/store/entries.cpp
  EXPRESSION "from.number <= own[1].number" BECOMES "true"
  SCENARIO durable-rollbacks CHECK ledger-entries-right SEEDS 50)
troupe_mutation(index_entry_in_later_commit SOURCE actors/durable/shard/shard_data.cpp
  STATEMENT "return std::exchange(next_, {})"
  BECOMES "store_job later$<SEMICOLON> const auto entry = changes.lower_bound(std::string{index_prefix})$<SEMICOLON> \
    if (changes.size() > 1 && entry != changes.end() && entry->first.front() == index_prefix) \
      { later.commit.changes.insert(changes.extract(entry))$<SEMICOLON> } \
    return std::exchange(next_, later)"
  SCENARIO durable-collections CHECK shards-consistent SEEDS 50)
troupe_mutation(step_sent_in_replay SOURCE actors/durable/flows/flow_turns.cpp
  STATEMENT "frame->replay(stored)"
  BECOMES "auto first = stored.journal.at(0)$<SEMICOLON> first.steps.clear()$<SEMICOLON> \
    if (!flow.frame) { const auto before = draft_.save()$<SEMICOLON> \
      flow_frame{*job_.of, flow.record, false}.run(first, draft_)$<SEMICOLON> auto sent = draft_.result.orders$<SEMICOLON> \
      while (sent.size() > before.orders && sent.back().role != letter_role::message) sent.pop_back()$<SEMICOLON> \
      draft_.restore(before)$<SEMICOLON> draft_.result.orders = sent$<SEMICOLON> } frame->replay(stored)"
  SCENARIO durable-flows CHECK ledger-flows-right SEEDS 50)
troupe_mutation(results_replayed_in_other_order SOURCE actors/durable/flows/flow_turns.cpp
  STATEMENT "frame->replay(stored)"
  BECOMES "std::ranges::sort(stored.journal, {}, &journal_turn::woken_by)$<SEMICOLON> frame->replay(stored)"
  SCENARIO durable-flows CHECK flows-end SEEDS 50)
troupe_mutation(journal_in_later_commit SOURCE actors/durable/shard/shard_data.cpp
  STATEMENT "return std::exchange(next_, {})"
  BECOMES "store_job later$<SEMICOLON> const auto entry = changes.lower_bound(std::string{garbage_prefix})$<SEMICOLON> \
    if (changes.size() > 1 && entry != changes.begin() && std::prev(entry)->first.front() == flow_prefix) \
      { later.commit.changes.insert(changes.extract(std::prev(entry)))$<SEMICOLON> } \
    return std::exchange(next_, later)"
  SCENARIO durable-flows CHECK flows-end SEEDS 50)
troupe_mutation(outdated_entry_cached SOURCE actors/durable/collections/stored_entries.cpp
  EXPRESSION "newer.lower_bound(loaded.key)" BECOMES "newer.end()"
  SCENARIO durable-collections CHECK ledger-entries-right SEEDS 50)
troupe_mutation(cancelled_task_begins SOURCE actors/durable/shard/task_starter.cpp
  EXPRESSION "!data.tasks().cancellation_of(key, *work, now_ms)" BECOMES "true"
  SCENARIO durable-cancellations CHECK cancelled-tasks-stop SEEDS 20)
troupe_mutation(cleanup_cut_short SOURCE actors/durable/flows/flow_ownership.cpp
  EXPRESSION "!ended.is_met() || (is_passed_on && !ended.needs_all)"
  BECOMES "own.must_cancel && own.cleans_up() ? throw cancelled{} : !ended.is_met() || (is_passed_on && !ended.needs_all)"
  SCENARIO durable-cancellations CHECK ledger-bookings-right SEEDS 20)
troupe_mutation(place_freed_before_try_ends SOURCE actors/durable/shard/task_starter.cpp
  STATEMENT "at.data.replace_task(key, work, marked)"
  BECOMES "marked.has_place = false$<SEMICOLON> at.data.replace_task(key, work, marked)"
  SCENARIO durable-cancellations CHECK limits-kept SEEDS 20)

list(REMOVE_DUPLICATES mutated_files)
foreach(file ${mutated_files})
  # An original in the unit of other files would come with those, and define everything twice.
  set_source_files_properties(${CMAKE_SOURCE_DIR}/${file} DIRECTORY ${CMAKE_SOURCE_DIR}/actors PROPERTIES UNITY_GROUP mutated)
  string(REPLACE / _ copy ${file})
  add_custom_command(OUTPUT ${copy}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/mutate.py ${CMAKE_SOURCE_DIR}/${file} ${copy} ${mutations_of_${file}}
    DEPENDS ${CMAKE_SOURCE_DIR}/${file} ${CMAKE_CURRENT_SOURCE_DIR}/mutate.py VERBATIM)
  target_sources(mutated_sources PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${copy})
endforeach()
