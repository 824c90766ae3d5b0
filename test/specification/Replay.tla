------------------------------- MODULE Replay -------------------------------
(*
  Replays runs of the simulator in Apache's specification of ZooKeeper: each event of a run must be a step that the
  specification allows in the state which the earlier events led to. The module Events has the runs. Names from the
  specification mean what they mean there; i is the server that an event happens to, j the other one.

  Six kinds of steps are written here instead, because the simulated servers do more than the specified ones:
  - The election is one step. Its messages differ on purpose, and only its result matters for what follows.
  - A server leaves its role alone. The specification lets a leader and all its followers leave at once.
  - A server restarts with what its disk has: everything that was fsynced, and perhaps more.
  - A follower can connect again before its leader knows that the earlier connection is dead.
  - A leader goes on proposing while it sends a snapshot, and sends NEWLEADER after those proposals.
  - A follower commits a txn by itself, if the leader's disk and its own have it and are a quorum.
*)
EXTENDS ZkV3_7_0, Events

VARIABLES run,     \* the number of the run
          next,    \* the number of its next event
          durable, \* by server: the newest zxid that it has fsynced
          early    \* by leader and follower: zxids that the follower acked on its earlier connections

NoParameters == [none |-> 0]
replayVars == <<run, next, durable, early>>
unused == <<receiveVotes, outOfElection, recvQueue, waitNotmsg, logicalClock, electionMsgs, status, partition, recorder>>

Same == UNCHANGED vars
UpTo(zxid, limit) == ~ZxidCompare(zxid, limit)

\* Counter 0 marks the beginning of an epoch. A snapshot can have such a zxid; the specification knows only
\* those of txns.
Fits(zxid, specified) == zxid[2] = 0 \/ ZxidEqual(zxid, specified)

\* The place of the newest txn up to a zxid; 0 if there is none.
PlaceUpTo(i, zxid) == Maximum({0} \union {k \in 1..Len(history[i]): UpTo(history[i][k].zxid, zxid)})
ZxidAt(i, place) == IF place = 0 THEN <<0, 0>> ELSE history[i][place].zxid
Has(i, zxid) == Fits(zxid, ZxidAt(i, PlaceUpTo(i, zxid)))

IsSent(i, j, type, zxid) ==
  \E k \in 1..Len(msgs[i][j]):
    /\ msgs[i][j][k].mtype = type
    /\ "mzxid" \in DOMAIN msgs[i][j][k] => Fits(zxid, msgs[i][j][k].mzxid)

IsNext(i, j, zxid) == ZxidEqual(msgs[j][i][1].mzxid, zxid)
-----------------------------------------------------------------------------
Elect(i, leader) ==
  /\ state[i] = LOOKING
  /\ state' = [state EXCEPT ![i] = IF i = leader THEN LEADING ELSE FOLLOWING]
  /\ currentVote' = [currentVote EXCEPT ![i].proposedLeader = leader]
  /\ history' = [history EXCEPT ![i] = InitHistory(i)]
  /\ IF i = leader THEN ZabTurnToLeading(i) /\ UNCHANGED packetsSync
     ELSE /\ ZabTurnToFollowing(i)
          /\ UNCHANGED <<learners, connecting, electing, ackldRecv, forwarding, tempMaxEpoch>>
  /\ UNCHANGED <<currentEpoch, lastProcessed, lastCommitted, lastSnapshot, acceptedEpoch, leadingVoteSet, connectInfo,
                 verifyVars, msgs, early, unused>>

Leave(i) ==
  /\ state' = [state EXCEPT ![i] = LOOKING]
  /\ zabState' = [zabState EXCEPT ![i] = ELECTION]
  /\ lastProcessed' = [lastProcessed EXCEPT ![i] = InitLastProcessed(i)]
  /\ connectInfo' = [connectInfo EXCEPT ![i] = InitialConnectInfo]
  /\ packetsSync' = [packetsSync EXCEPT ![i] = [notCommitted |-> << >>, committed |-> << >>]]
  /\ learners' = [learners EXCEPT ![i] = {}]
  /\ forwarding' = [forwarding EXCEPT ![i] = {}]
  /\ msgs' = [from \in Server |-> [msgs[from] EXCEPT ![i] = << >>]]
  /\ early' = [early EXCEPT ![i] = [s \in Server |-> {}]]
  /\ UNCHANGED <<currentEpoch, history, acceptedEpoch, lastCommitted, lastSnapshot, initialHistory, currentVote,
                 leadingVoteSet, connecting, electing, ackldRecv, tempMaxEpoch, verifyVars, unused>>

Load(i, zxid) ==
  LET place == PlaceUpTo(i, zxid)
      last == [index |-> place, zxid |-> ZxidAt(i, place)]
      AtMost(before) == IF before.index > place THEN last ELSE before
  IN
  /\ Has(i, zxid)
  /\ UpTo(durable[i], zxid)
  /\ history' = [history EXCEPT ![i] = TruncateLog(@, place)]
  /\ lastProcessed' = [lastProcessed EXCEPT ![i] = last]
  /\ lastCommitted' = [lastCommitted EXCEPT ![i] = AtMost(@)]
  /\ lastSnapshot' = [lastSnapshot EXCEPT ![i] = AtMost(@)]
  /\ UNCHANGED <<state, currentEpoch, zabState, acceptedEpoch, initialHistory, currentVote, leaderVars, followerVars,
                 verifyVars, msgs, early, unused>>

\* A leader that steps down may accept a later epoch, so that its next one is above that.
Promise(i, epoch) ==
  /\ IsLeader(i) /\ epoch > acceptedEpoch[i]
  /\ acceptedEpoch' = [acceptedEpoch EXCEPT ![i] = epoch]
  /\ UNCHANGED <<state, currentEpoch, lastProcessed, zabState, history, lastCommitted, lastSnapshot, initialHistory,
                 currentVote, leaderVars, followerVars, verifyVars, msgs, early, unused>>

\* The leader hears a follower's first message. The follower may have left already: then only its messages
\* count.
Connect(i, j, acceptedBefore) ==
  LET follows == IsFollower(j) /\ MyVote(j) = i /\ HasNoLeader(j)
      sent == {k \in 1..Len(msgs[j][i]): msgs[j][i][k].mtype = ACK}
      counted == {k \in 1..Len(history[i]): j \in history[i][k].ackSid}
  IN
  /\ IsLeader(i)
  /\ acceptedBefore <= acceptedEpoch[j]
  /\ follows => acceptedBefore = acceptedEpoch[j]
  /\ history' = [history EXCEPT ![i] = [k \in 1..Len(@) |-> [@[k] EXCEPT !.ackSid = @ \ {j}]]]
  /\ learners' = [learners EXCEPT ![i] = @ \union {j}]
  /\ forwarding' = [forwarding EXCEPT ![i] = @ \ {j}]
  /\ electing' = [electing EXCEPT ![i] = RemoveElecting(@, j)]
  /\ connecting' = [connecting EXCEPT ![i] = RemoveConnectingOrAckldRecv(@, j)]
  /\ ackldRecv' = [ackldRecv EXCEPT ![i] = RemoveConnectingOrAckldRecv(@, j)]
  /\ connectInfo' = IF follows THEN [connectInfo EXCEPT ![j].sid = i] ELSE connectInfo
  /\ early' = [early EXCEPT ![i][j] = @ \union {msgs[j][i][k].mzxid: k \in sent}
                                               \union {history[i][k].zxid: k \in counted}]
  /\ msgs' = [msgs EXCEPT ![i][j] = << >>, ![j][i] = <<[mtype |-> FOLLOWERINFO, mzxid |-> <<acceptedBefore, 0>>]>>]
  /\ UNCHANGED <<state, currentEpoch, lastProcessed, zabState, acceptedEpoch, lastCommitted, lastSnapshot, initialHistory,
                 currentVote, leadingVoteSet, tempMaxEpoch, packetsSync, verifyVars, unused>>

\* The follower's acks still count when the leader's own disk completes the quorum.
Disconnect(i, j) ==
  /\ RemoveLearner(i, j)
  /\ msgs' = [msgs EXCEPT ![j][i] = << >>]
  /\ early' = [early EXCEPT ![i][j] = @ \union {msgs[j][i][k].mzxid: k \in {n \in 1..Len(msgs[j][i]): msgs[j][i][n].mtype = ACK}}]
  /\ UNCHANGED <<serverVars, currentVote, leadingVoteSet, tempMaxEpoch, followerVars, verifyVars, unused>>

\* A follower whose data is newer than the leader's. The specified leader steps down at once, the simulated
\* one a little later. Until then it may not synchronize the follower, which its books do not have.
IsAhead(i, j) ==
  /\ msgs[j][i] /= << >> /\ msgs[j][i][1].mtype = ACKEPOCH
  /\ IsMoreRecentThan([currentEpoch |-> msgs[j][i][1].mepoch, lastZxid |-> msgs[j][i][1].mzxid],
                      [currentEpoch |-> currentEpoch[i], lastZxid |-> lastProcessed[i].zxid])

\* The ack of a server that stood back, or has no data, does not count if the server has not voted for this
\* leader. If the leader has left since its LEADERINFO, the specified ack has gone with it.
AckEpoch(i, j, epoch) ==
  LET last == Len(msgs[i][j]) IN
  IF last = 0 THEN ~IsMyLearner(j, i) /\ Same
  ELSE IF epoch = -1
  THEN /\ msgs' = [msgs EXCEPT ![i][j][last].mepoch = -1]
       /\ UNCHANGED <<serverVars, currentVote, leaderVars, followerVars, verifyVars, unused>>
  ELSE msgs[i][j][last].mepoch = epoch /\ Same

ProcessAckEpoch(i, j) ==
  IF IsAhead(i, j) /\ zabState[i] = DISCOVERY
  THEN Discard(j, i) /\ UNCHANGED <<serverVars, currentVote, leaderVars, followerVars, verifyVars, early, unused>>
  ELSE LeaderProcessACKEPOCH(i, j) /\ UNCHANGED early

\* How to synchronize is the leader's choice, if the histories are equal afterwards. The specified one decides
\* by its snapshot.
Synchronize(i, j, mode, zxid) ==
  /\ IsLeader(i)
  /\ ElectionFinished(i, {s.sid: s \in {e \in electing[i]: e.inQuorum}})
  /\ \E s \in electing[i]:
     /\ s.sid = j /\ ~ZxidEqual(s.peerLastZxid, <<-1, -1>>) /\ j \in learners[i]
     /\ LET place == PlaceUpTo(i, IF mode = DIFF THEN s.peerLastZxid ELSE zxid)
            from == ZxidAt(i, place)
        IN /\ IF mode = DIFF THEN ZxidEqual(from, s.peerLastZxid) ELSE Fits(zxid, from)
           /\ SendSyncMsgs(i, j, from, place, mode, FALSE)
     /\ electing' = [electing EXCEPT ![i] = (@ \ {s}) \union {[s EXCEPT !.peerLastZxid = <<-1, -1>>]}]
  /\ UNCHANGED <<state, currentEpoch, lastProcessed, zabState, acceptedEpoch, lastCommitted, lastSnapshot, initialHistory,
                 currentVote, leadingVoteSet, learners, connecting, ackldRecv, tempMaxEpoch, followerVars, epochLeader,
                 violatedInvariants, early, unused>>

\* The specified leader has queued NEWLEADER together with the snapshot. It moves to the end of the queue.
SendNewLeader(i, j, zxid) ==
  /\ IsSent(i, j, NEWLEADER, zxid)
  /\ msgs' = [msgs EXCEPT ![i][j] = SelectSeq(@, LAMBDA m: m.mtype /= NEWLEADER) \o SelectSeq(@, LAMBDA m: m.mtype = NEWLEADER)]
  /\ UNCHANGED <<serverVars, currentVote, leaderVars, followerVars, verifyVars, early, unused>>

\* Commits the next txn, for which acks on earlier connections count, too.
CommitWithEarlyAcks(i, zxid) ==
  LET place == lastCommitted[i].index + 1
      last == [index |-> place, zxid |-> zxid]
  IN
  /\ IsLeader(i) /\ zabState[i] = BROADCAST
  /\ place <= Len(history[i]) /\ ZxidEqual(history[i][place].zxid, zxid)
  /\ IsQuorum(history[i][place].ackSid \union {s \in Server: zxid \in early[i][s]})
  /\ lastCommitted' = [lastCommitted EXCEPT ![i] = last]
  /\ lastProcessed' = [lastProcessed EXCEPT ![i] = last]
  /\ Broadcast(i, [mtype |-> COMMIT, mzxid |-> zxid])
  /\ UNCHANGED <<state, currentEpoch, zabState, acceptedEpoch, history, lastSnapshot, initialHistory, currentVote,
                 leaderVars, followerVars, verifyVars, early, unused>>

Commit(i, zxid) ==
  /\ IsQuorum({s \in Server: UpTo(zxid, durable[s])})
  /\ \/ \E j \in Server: LeaderProcessACK(i, j) /\ ZxidEqual(lastCommitted'[i].zxid, zxid) /\ UNCHANGED early
     \/ CommitWithEarlyAcks(i, zxid)

\* The follower commits its next txn. The leader's COMMIT of that txn follows, and changes nothing.
OwnCommit(i, j, zxid) ==
  LET place == lastCommitted[i].index + 1
      last == [index |-> place, zxid |-> zxid]
  IN
  /\ IsFollower(i) /\ IsMyLeader(i, j) /\ zabState[i] = BROADCAST
  /\ place <= Len(history[i]) /\ ZxidEqual(history[i][place].zxid, zxid)
  /\ zxid[1] = currentEpoch[i]
  /\ IsQuorum({i, j}) /\ \A s \in {i, j}: Has(s, zxid) /\ UpTo(zxid, durable[s])
  /\ lastCommitted' = [lastCommitted EXCEPT ![i] = last]
  /\ lastProcessed' = [lastProcessed EXCEPT ![i] = last]
  /\ UNCHANGED <<state, currentEpoch, zabState, acceptedEpoch, history, lastSnapshot, initialHistory, currentVote,
                 leaderVars, followerVars, verifyVars, msgs, unused>>

LateCommit(i, j, zxid) ==
  /\ PendingCOMMIT(i, j) /\ IsNext(i, j, zxid) /\ UpTo(zxid, lastCommitted[i].zxid)
  /\ Discard(j, i)
  /\ UNCHANGED <<serverVars, currentVote, leaderVars, followerVars, verifyVars, unused>>

\* An ack that commits nothing changes only the specification's books, so it has no event.
IsQuietAck(i, j) ==
  /\ IsLeader(i) /\ PendingACK(i, j) /\ IsMyLearner(i, j)
  /\ LET zxid == msgs[j][i][1].mzxid IN
     \/ UpTo(zxid, LastCommitted(i).zxid)
     \/ /\ zabState[i] = BROADCAST
        /\ ~IsQuorum(history[i][PlaceUpTo(i, zxid)].ackSid \union {j})
-----------------------------------------------------------------------------
Step(event) ==
  LET i == event.i  j == event.j  zxid == event.zxid  is == event.is IN
  CASE is = "elected"          -> Elect(i, j)
    [] is = "left"             -> Leave(i)
    [] is = "loaded"           -> Load(i, zxid)
    [] is = "connected"        -> Connect(i, j, zxid[1])
    [] is = "disconnected"     -> Disconnect(i, j)
    [] is = "promised epoch"   -> Promise(i, zxid[1])
    [] is = "ACKEPOCH"         -> ProcessAckEpoch(i, j)
    [] is = "synchronize DIFF"  -> Synchronize(i, j, DIFF, zxid)
    [] is = "synchronize TRUNC" -> Synchronize(i, j, TRUNC, zxid)
    [] is = "synchronize SNAP"  -> Synchronize(i, j, SNAP, zxid)
    [] is = "send NEWLEADER"   -> SendNewLeader(i, j, zxid)
    [] is = "committed"        -> Commit(i, zxid)
    [] OTHER -> /\ UNCHANGED early
                /\ CASE is = "FOLLOWERINFO" -> LeaderProcessFOLLOWERINFO(i, j)
                     [] is = "LEADERINFO"   -> FollowerProcessLEADERINFO(i, j)
                     [] is = "epoch of ACKEPOCH" -> AckEpoch(i, j, zxid[1])
                     [] is = "DIFF, TRUNC or SNAP" -> FollowerProcessSyncMessage(i, j)
                     [] is = "early PROPOSAL" -> FollowerProcessPROPOSALInSync(i, j) /\ IsNext(i, j, zxid)
                     [] is = "early COMMIT" -> FollowerProcessCOMMITInSync(i, j) /\ IsNext(i, j, zxid)
                     [] is = "NEWLEADER"    -> FollowerProcessNEWLEADER(i, j)
                     [] is = "ACK of NEWLEADER" -> LeaderProcessACKLD(i, j)
                     [] is = "UPTODATE"     -> FollowerProcessUPTODATE(i, j)
                     [] is = "proposed"     -> LeaderProcessRequest(i) /\ ZxidEqual(history'[i][Len(history'[i])].zxid, zxid)
                     [] is = "logged"       -> IF Has(i, zxid) THEN Same
                                               ELSE FollowerProcessPROPOSAL(i, j) /\ IsNext(i, j, zxid)
                     [] is = "COMMIT"       -> IF UpTo(zxid, lastCommitted[i].zxid) THEN Same
                                               ELSE FollowerProcessCOMMIT(i, j) /\ ZxidEqual(lastCommitted'[i].zxid, zxid)
                     [] is = "own commit"   -> OwnCommit(i, j, zxid)
                     [] is = "late COMMIT"  -> LateCommit(i, j, zxid)
                     [] OTHER -> Same /\
                        CASE is = "fsynced" -> TRUE
                          [] is = "applied" -> UpTo(zxid, lastCommitted[i].zxid)
                          [] is = "accepted epoch" -> acceptedEpoch[i] = zxid[1]
                          [] is = "current epoch" -> currentEpoch[i] = zxid[1]
                          [] is = "established" -> zabState[i] = BROADCAST /\ acceptedEpoch[i] = zxid[1]
                          [] is = "send ACK" -> Has(i, zxid) /\ UpTo(zxid, durable[i])
                          [] is = "send ACK of NEWLEADER" ->
                               /\ IsSent(i, j, ACKLD, zxid)
                               \* Only a leader that has no quorum yet counts this ack.
                               /\ zabState[j] = SYNCHRONIZATION => UpTo(LastCommitted(i).zxid, durable[i])
                          [] is = "send LEADERINFO" -> IsSent(i, j, LEADERINFO, zxid)
                          [] is = "send ACKEPOCH" -> IsSent(i, j, ACKEPOCH, zxid) \/ ~IsMyLearner(j, i)
                          [] is = "send UPTODATE" -> IsSent(i, j, UPTODATE, <<0, 0>>)
                          [] is = "send PROPOSAL" -> IsSent(i, j, PROPOSAL, zxid)
                          [] is = "send COMMIT" -> IsSent(i, j, COMMIT, zxid)

ReplayInit ==
  /\ Init
  /\ run \in 1..Len(Runs) /\ next = 1
  /\ durable = [s \in Server |-> <<0, 0>>]
  /\ early = [i \in Server |-> [j \in Server |-> {}]]

ReplayNext ==
  LET quietAcks == {pair \in Server \X Server: IsQuietAck(pair[1], pair[2])} IN
  IF quietAcks /= {}
  THEN LET pair == CHOOSE pair \in quietAcks: TRUE
       IN LeaderProcessACK(pair[1], pair[2]) /\ UNCHANGED replayVars
  ELSE /\ next <= Len(Runs[run])
       /\ LET event == Runs[run][next] IN
          /\ Step(event)
          /\ durable' = IF event.is \in {"fsynced", "loaded"} THEN [durable EXCEPT ![event.i] = event.zxid] ELSE durable
       /\ (CheckDuringAction /\ Leadership1 /\ Leadership2)'
       /\ next' = next + 1
       /\ PrintT(<<"DONE", run, next>>)
       /\ UNCHANGED run

ReplaySpec == ReplayInit /\ [][ReplayNext]_<<vars, replayVars>>
=============================================================================
