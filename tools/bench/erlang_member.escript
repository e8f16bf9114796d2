%% SPDX-License-Identifier: BSD-3-Clause
%%! +sbwt none +sbwtdcpu none +sbwtdio none -proto_dist inet_tls -start_epmd false -ssl_dist_opt server_certfile localhost.pem server_keyfile localhost.key server_cacertfile authority.pem server_verify verify_peer server_fail_if_no_peer_cert true client_certfile localhost.pem client_keyfile localhost.key client_cacertfile authority.pem client_verify verify_peer
%% A process of `troupe bench cluster` that runs Erlang. tools/bench/cluster_member.hpp explains its argument, its
%% lines, and the limits below. The flag -erl_epmd_port must have the same port as the argument, as there is no epmd.
%% For `troupe bench durable`, it also takes the line "call CALLERS MILLISECONDS", and answers with calls per second.
-module(erlang_member).
-mode(compile).
-export([main/1, init/1, handle_call/3]).
-define(BURST_BYTES, 262144).
-define(BURSTS_MAX, 8).
-define(RECEIVER, {receiver, 'receiver@localhost'}).

main(["0"]) ->
    join('receiver@localhost', {127, 0, 0, 1}),
    {ok, {r4, _, Port}} = gen_server:call(erl_epmd, client_info_req),
    register(receiver, spawn(fun() -> take(0, 0) end)),
    io:format("~b~n", [Port]),
    eof = io:get_line(""),
    halt();
main([_Port]) ->
    join('sender@localhost', {127, 0, 0, 2}), % another address, as both nodes listen on the same port
    true = net_kernel:connect_node('receiver@localhost'),
    serve().

join(Name, Address) ->
    {ok, _} = application:ensure_all_started(ssl),
    ok = application:set_env(kernel, inet_dist_use_interface, Address),
    {ok, _} = net_kernel:start([Name, shortnames]).

%% Receives single messages and lists of them.
take(Messages, Sum) ->
    receive
        {count, From} -> From ! {total, Messages, Sum}, take(Messages, Sum);
        <<Number:64, _/binary>> -> take(Messages + 1, Sum + Number);
        Batch -> take_all(Batch, Messages, Sum)
    end.

take_all([<<Number:64, _/binary>> | More], Messages, Sum) -> take_all(More, Messages + 1, Sum + Number);
take_all([], Messages, Sum) -> take(Messages, Sum).

serve() ->
    case io:get_line("") of
        eof -> halt();
        "call " ++ Line ->
            {ok, [Callers, Time], _} = io_lib:fread("~d ~d", Line),
            io:format("~.1f~n", [calls_per_second(Callers, Time)]),
            serve();
        Line ->
            {ok, [Bytes, Batch, Time], _} = io_lib:fread("~d ~d ~d", Line),
            Data = binary:copy(<<"x">>, Bytes - 8),
            Bursts = max(1, ?BURST_BYTES div (Bytes * Batch)),
            Begun = erlang:monotonic_time(millisecond),
            Sent = send(fun() -> burst(Data, Batch, Bursts) end, Begun + Time, 0, 0),
            Took = erlang:monotonic_time(millisecond) - Begun,
            io:format("~.1f~n", [Sent * Batch * Bursts * 1000 / Took]),
            serve()
    end.

%% Each caller has a counter of its own on the other node.
calls_per_second(Callers, Time) ->
    Counters = [erpc:call('receiver@localhost', gen_server, start, [?MODULE, 0, []]) || _ <- lists:seq(1, Callers)],
    Parent = self(),
    Begun = erlang:monotonic_time(millisecond),
    [spawn_link(fun() -> Parent ! {called, call_until(Counter, Begun + Time)} end) || {ok, Counter} <- Counters],
    Calls = lists:sum([receive {called, Count} -> Count end || _ <- Counters]),
    Calls * 1000 / (erlang:monotonic_time(millisecond) - Begun).

call_until(Counter, Until) ->
    Count = gen_server:call(Counter, add),
    case erlang:monotonic_time(millisecond) < Until of
        true -> call_until(Counter, Until);
        false -> Count
    end.

init(Count) -> {ok, Count}.
handle_call(add, _From, Count) -> {reply, Count + 1, Count + 1}.

%% Returns how many bursts were sent, once all have come.
send(Burst, Until, Sent, Waiting) ->
    case Waiting < ?BURSTS_MAX andalso erlang:monotonic_time(millisecond) < Until of
        true ->
            Burst(),
            ?RECEIVER ! {count, self()},
            send(Burst, Until, Sent + 1, Waiting + 1);
        false when Waiting =:= 0 -> Sent;
        false -> receive {total, _, _} -> send(Burst, Until, Sent, Waiting - 1) end
    end.

burst(_, _, 0) -> ok;
burst(Data, 1, Left) ->
    ?RECEIVER ! <<Left:64, Data/binary>>,
    burst(Data, 1, Left - 1);
burst(Data, Batch, Left) ->
    ?RECEIVER ! [<<Number:64, Data/binary>> || Number <- lists:seq(1, Batch)],
    burst(Data, Batch, Left - 1).
