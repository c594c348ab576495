/*
 * A model of leases and voter changes, for spin. Two hosts compete for one strict slot among N nodes that can vote.
 * It checks S5: the guards of both hosts never have time left at the same moment.
 *
 * Each step can be left out or delayed without limit, which covers lost messages, network partitions in either
 * direction, frozen agents and restarts. A host learns of a new list at any time, or never. What a voter has promised
 * and accepted is on its disk. A host that votes is the special case of a voter that always hears it.
 *
 * A list may gain or lose any node at any time, also one that still runs. That covers the replacement of voters that
 * only seem to be dead.
 *
 * With ROLLBACKS, a voter loses what it has promised and accepted, and knows that (old-disk.ts). It votes again when its
 * promises have expired and the others have chosen the same list again. Hosts still count its earlier answers. The model
 * assumes that a voter which keeps answering a host has that host's record by then.
 *
 * The model assumes that Paxos chooses one list for each generation. It begins with any first list, so it covers
 * neither the first election nor `nodes forget`.
 *
 *   -DN=3          the nodes
 *   -DCHANGES=3    how often the list may change
 *   -DROLLBACKS=0  how often a voter may start from an old disk
 *   -DSWAP         fault: one change both removes a voter and adds another
 *   -DOLD_VOTES    fault: a voter with an old disk votes at once
 *   -DNO_WAIT      fault: it has the list chosen again before its promises have expired
 *   -DDROP_LEFT    fault: a host stops counting a voter that has shut down or seems dead, without a vote
 *   -DNO_FENCE     fault: voters accept a new list whatever list their leases rest on
 *   -DNO_REFUSAL   fault: voters support a host whatever list it uses
 */
#ifndef N
#define N 3
#endif
#ifndef CHANGES
#define CHANGES 3
#endif
#ifndef ROLLBACKS
#define ROLLBACKS 0
#endif

/* In ticks. A tick can come right after an answer, so a promise of two ticks outlasts a guard of one. */
#define GUARD 1
#define PROMISE 2
#define NOBODY 2
#define has(set, v) (((set) >> (v)) & 1)
#define size(set) (has(set, 0) + has(set, 1) + has(set, 2) + has(set, 3))
#define isQuorum(some, all) (2 * size((some) & (all)) > size(all))

byte list[CHANGES + 1]; /* by generation: the voters, as a set of bits */
byte chosen;            /* the newest generation */

byte accepted[N];       /* by voter: the last generation that it has accepted */
byte holder[N] = NOBODY; /* the host that has its promise */
byte promise[N];        /* the ticks until that promise expires */

byte generation[2];     /* by host: the generation in which it counts its quorum */
byte oldest[2];         /* the generation on which its guard may still rest */
byte guard[2];          /* the ticks until its guard kills its tasks */
byte dropped[2];        /* DROP_LEFT: the voters that it no longer counts */

byte rollbacks;
byte marked;            /* the voters with an old disk, as a set of bits */
byte waits;             /* the ticks until they may have the list chosen again */
byte lost[2];           /* by host: the voters that have answered since the last tick, and have forgotten that */

byte v, h, set;

inline pickVoter() { select(v : 0 .. N - 1) }
inline pickHost() { select(h : 0 .. 1) }
inline done() { v = 0; h = 0; set = 0 }

/* The voter hears the host. It renews its promise, or gives one if it has none. */
inline answer() {
  if
  :: holder[v] == h -> promise[v] = PROMISE
#ifdef NO_REFUSAL
  :: holder[v] == NOBODY && !has(marked, v) ->
#else
  :: holder[v] == NOBODY && !has(marked, v) && generation[h] + 1 >= accepted[v] ->
#endif
     holder[v] = h; promise[v] = PROMISE
  :: else
  fi
}

/* The host extends its guard if a quorum has answered since the last tick. */
inline renew() {
  for (v : 0 .. N - 1) {
    set = set | ((holder[v] == h && promise[v] == PROMISE) << v)
  }
  if
  :: isQuorum(set | lost[h], list[generation[h]] & ~dropped[h]) ->
     guard[h] = GUARD; oldest[h] = generation[h];
     assert(guard[1 - h] == 0)
  :: else
  fi
}

/* The host learns of the next list. */
inline learn() {
  if
  :: generation[h] < chosen -> generation[h]++
  :: else
  fi;
  if
  :: guard[h] == 0 -> oldest[h] = generation[h]
  :: else
  fi
}

/* The voter accepts the next list, unless it supports a lease that rests on an earlier list than the current one. */
inline acceptNext() {
  if
#ifdef NO_FENCE
  :: chosen < CHANGES && has(list[chosen] & ~marked, v) ->
#else
  :: chosen < CHANGES && has(list[chosen] & ~marked, v) && (holder[v] == NOBODY || oldest[holder[v]] >= chosen) ->
#endif
     accepted[v] = chosen + 1
  :: else
  fi
}

/* A quorum has accepted a list that adds or removes the node h. */
inline choose() {
  for (v : 0 .. N - 1) { set = set | ((accepted[v] > chosen) << v) }
  if
  :: isQuorum(set, list[chosen]) && list[chosen] != (1 << h) ->
     list[chosen + 1] = list[chosen] ^ (1 << h); chosen++
#ifdef SWAP
     ; list[chosen] = list[chosen] ^ (1 << ((h + 1) % N))
#endif
  :: else
  fi
}

inline rollBack() {
  rollbacks++;
  if
  :: promise[v] == PROMISE -> lost[holder[v]] = lost[holder[v]] | (1 << v)
  :: else
  fi;
#ifndef OLD_VOTES
  marked = marked | (1 << v);
#endif
#ifndef NO_WAIT
  waits = PROMISE;
#endif
  holder[v] = NOBODY; promise[v] = 0; accepted[v] = 0
}

/* A quorum has accepted the same list again, which the node h has proposed and accepted too. */
inline chooseAgain() {
  for (v : 0 .. N - 1) { set = set | ((accepted[v] > chosen) << v) }
  if
  :: has(marked, h) && waits == 0 && isQuorum(set, list[chosen]) ->
     list[chosen + 1] = list[chosen]; chosen++;
     accepted[h] = chosen; marked = marked & ~(1 << h)
  :: else
  fi
}

inline tick() {
  lost[0] = 0; lost[1] = 0;
  waits = (waits > 0 -> waits - 1 : 0);
  for (h : 0 .. 1) {
    if
    :: guard[h] > 1 -> guard[h]--
    :: else -> guard[h] = 0; oldest[h] = generation[h]
    fi
  }
  for (v : 0 .. N - 1) {
    if
    :: promise[v] > 1 -> promise[v]--
    :: else -> promise[v] = 0; holder[v] = NOBODY
    fi
  }
}

active proctype cluster() {
  /* The nodes are alike, so only the size of the first list matters. */
  atomic { select(v : 1 .. N); list[0] = (1 << v) - 1; done() }
  do
  :: atomic { pickHost(); pickVoter(); d_step { answer(); done() } }
  :: atomic { pickHost(); d_step { renew(); done() } }
  :: atomic { pickHost(); d_step { learn(); done() } }
  :: atomic { pickVoter(); d_step { acceptNext(); done() } }
  :: atomic { select(h : 0 .. N - 1); d_step { choose(); done() } }
  :: atomic { rollbacks < ROLLBACKS -> pickVoter(); d_step { rollBack(); done() } }
  :: atomic { marked != 0 -> select(h : 0 .. N - 1); d_step { chooseAgain(); done() } }
  :: d_step { tick(); done() }
#ifdef DROP_LEFT
  /* The voter shuts down, and only this host is told. It votes again after its restart. */
  :: atomic { pickHost(); pickVoter(); dropped[h] = dropped[h] | (1 << v); done() }
#endif
  od
}
