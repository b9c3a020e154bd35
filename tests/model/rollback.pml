/* Two members and a witness, where both members once start from earlier copies of their disks, or from empty ones.
 * src/raft/witness.h has the rules, and README.md the abstractions. Steps are coarser than in witness.pml.
 *
 * The bounds come from the command line:
 *   TERMS                     the highest term; at most 3, or 4 without a rollback
 *   WRITES                    the clients' writes of each leader
 *   OLD_RECORDS, NEW_RECORDS  the records of all leaders together, before and after the rollback
 *   COPIES                    when the two copies are made: one of the values below
 *   WITHOUT                   the rule that is removed, or 0
 */

#include "rules.pml"

#define NEVER 0     /* There is no rollback. */
#define TOGETHER 1  /* at one instant */
#define APART 2     /* at any two instants, if the witness has reached the terms of both copies by the rollback */
#define UNNOTICED 3 /* at any two instants, which is not safe */

/* A reign is a term in one of the two histories. It serves as the unique id of its leader's epoch.
 * Members and the witness compare reigns only as such ids; their elections see only terms and indexes. */
#define REIGNS (2 * TERMS + 1)
#define REIGN(t) (is_rolled_back * TERMS + (t))
bool is_rolled_back;

/* A leader appends a no-op, then its epoch, then writes. The id of its last entry names a whole log. */
#define INDEXES (TERMS * (2 + WRITES) + 1)
#define ID(reign, index) ((reign) * INDEXES + (index))
#define REIGN_OF(id) ((id) / INDEXES)
#define INDEX_OF(id) ((id) % INDEXES)
#define TERM_OF(id) (REIGN_OF(id) > TERMS -> REIGN_OF(id) - TERMS : REIGN_OF(id))
#define RANK(id) (TERM_OF(id) * INDEXES + INDEX_OF(id)) /* Orders logs as an election does. */
#define EPOCH(reign) ID(reign, INDEX_OF(elected_with[reign]) + 2)
#define IS_NO_OP(id) ((id) + 1 == EPOCH(REIGN_OF(id)))

byte elected_with[REIGNS];
byte preceding[REIGNS]; /* the last entry of that log that is not a no-op */
byte inherited[REIGNS * REIGNS]; /* A leader was elected with each earlier reign's entries up to this index. */
#define END_IN(log, reign) (REIGN_OF(log) == (reign) -> INDEX_OF(log) : inherited[REIGN_OF(log) * REIGNS + (reign)])
#define LOG_HAS(log, id) (INDEX_OF(id) <= END_IN(log, REIGN_OF(id)))

/* A set of epochs is a mask of reigns. */
#define IS_OF_NEW_HISTORY(epochs) ((epochs) >> (TERMS + 1) != 0)

typedef Record { byte of_term, serial, holders, floor_term, floor_index, epochs };
#define IS_COMMITTED_FLOOR(record) (record.floor_term == record.of_term)

/* What a member has on its disk, and in the copy of it. A disk that was never copied is rolled back to an empty one. */
byte term[2], log[2];
byte copied_term[2], copied_log[2];

/* What a leader has in its memory. Its latest record may arrive at any time while it leads. */
bool leads[2];
byte commit[2]; /* It is 0 until an entry of the leader's own is committed. */
bool counts_witness[2];
Record latest[2];
byte founding_in_frame[2], newest_in_frame[2]; /* the log's first and last epoch, committed or not, sent beside that record */
byte sent_count;

/* What the witness has on its disk. It has used up the vote of its term. */
byte witness_term;
Record stored;

/* Only the assertions use these. */
byte committed, copied_committed; /* the newest entry that must never be lost */
byte sent_with[2];                /* the sender's log */
byte shown_by[2], shown;          /* the newest entry that the latest record, or the stored one, shows to be committed */

hidden byte i, j, newest, known_commit, evidence, is_refused;
hidden Record no_record;

inline copy_record(to, from) {
    to.of_term = from.of_term; to.serial = from.serial; to.holders = from.holders;
    to.floor_term = from.floor_term; to.floor_index = from.floor_index; to.epochs = from.epochs
}

inline enter_term(member, new_term) {
    term[member] = new_term; leads[member] = false; commit[member] = 0; counts_witness[member] = false;
    copy_record(latest[member], no_record); founding_in_frame[member] = 0; newest_in_frame[member] = 0;
    sent_with[member] = 0; shown_by[member] = 0
}

inline lead(m, t) {
    assert(LOG_HAS(log[m], committed)); /* No election loses a committed entry. */
    enter_term(m, t);
    elected_with[REIGN(t)] = log[m];
    for (i : 1 .. REIGNS - 1) {
        inherited[REIGN(t) * REIGNS + i] = END_IN(log[m], i);
        preceding[REIGN(t)] = (LOG_HAS(log[m], EPOCH(i)) -> ID(i, END_IN(log[m], i)) : preceding[REIGN(t)])
    }
    leads[m] = true; log[m] = ID(REIGN(t), INDEX_OF(log[m]) + 1)
}

inline commit_up_to(m, id) {
    assert(LOG_HAS(id, committed) || LOG_HAS(committed, id)); /* State Machine Safety */
    commit[m] = id;
    committed = (LOG_HAS(id, committed) -> id : committed)
}

/* A leader knows that all epochs of its log but the newest are committed. It may not know that of the newest. */
inline list_epochs(m, knows_all) {
    latest[m].epochs = 0; newest_in_frame[m] = 0; founding_in_frame[m] = 0; shown_by[m] = 0;
    for (i : 1 .. REIGNS - 1) {
        if
        :: LOG_HAS(log[m], EPOCH(i)) ->
            newest_in_frame[m] = i;
            founding_in_frame[m] = (founding_in_frame[m] == 0 -> i : founding_in_frame[m])
        :: else
        fi
    }
    for (i : 1 .. REIGNS - 1) {
        if
        :: LOG_HAS(log[m], EPOCH(i)) &&
           (i != newest_in_frame[m] || LOG_HAS(commit[m], EPOCH(i)) || (knows_all && LOG_HAS(committed, EPOCH(i)))) ->
            latest[m].epochs = latest[m].epochs | BIT(i); shown_by[m] = EPOCH(i)
        :: else
        fi
    }
}

inline send_record(m, set, knows_all) {
    sent_count++;
    latest[m].serial++;
    latest[m].of_term = term[m];
    latest[m].holders = set;
    counts_witness[m] = (counts_witness[m] && set != 0);
    i = (commit[m] != 0 -> commit[m] : elected_with[REIGN_OF(log[m])]);
    latest[m].floor_term = TERM_OF(i); latest[m].floor_index = INDEX_OF(i);
    list_epochs(m, knows_all);
    sent_with[m] = log[m];
    shown_by[m] = (commit[m] != 0 -> commit[m] : shown_by[m])
}

/* Rule 17, as in FoundingGuard::compare_logs() and continues_history(). The witness knows at least one epoch. */
inline compare_histories(m) {
    for (i : 1 .. REIGNS - 1) { newest = (HAS(stored.epochs, i) -> i : newest) }
    known_commit = (IS_COMMITTED_FLOOR(stored) -> stored.floor_index : INDEX_OF(EPOCH(newest)));

    /* The frame names another founding, or another epoch where the witness knows the log. */
    is_refused = RULE(EPOCHS_OF_FRAME) && newest_in_frame[m] != newest &&
                 (!HAS(stored.epochs, founding_in_frame[m]) || INDEX_OF(EPOCH(newest_in_frame[m])) <= known_commit);

    /* The record omits the newest epoch that the witness knows. */
    is_refused = is_refused || (RULE(EPOCHS_OF_RECORD) && latest[m].epochs != 0 && newest_in_frame[m] != newest &&
                                !HAS(latest[m].epochs, newest));

    /* The record lists a later epoch that leaves no place for the floor. */
    for (i : newest + 1 .. REIGNS - 1) {
        is_refused = is_refused || (RULE(PLACE_FOR_FLOOR) && HAS(latest[m].epochs, i) && IS_COMMITTED_FLOOR(stored) &&
            (INDEX_OF(EPOCH(i)) <= known_commit ||
             (known_commit > INDEX_OF(preceding[i]) && stored.floor_term <= TERM_OF(preceding[i]))))
    }
    skip
}

#define SINKS_BELOW_COMMIT(record) \
    (IS_COMMITTED_FLOOR(stored) && record.floor_index < stored.floor_index + (record.floor_term > stored.floor_term))
#define IS_STORED(record) \
    (record.holders == stored.holders && record.floor_term == stored.floor_term && \
     record.floor_index == stored.floor_index && record.epochs == stored.epochs)

/* The record of member m replaces the stored one, whose evidence must be in the log of m. README.md explains the exception. */
inline check_evidence(m) {
    for (i : 1 .. REIGNS - 1) { assert(!HAS(stored.epochs, i) || LOG_HAS(sent_with[m], EPOCH(i))) }
    evidence = (IS_NO_OP(shown) -> preceding[REIGN_OF(shown)] : shown);
    assert(LOG_HAS(sent_with[m], evidence) ||
           (is_rolled_back && INDEX_OF(sent_with[m]) > INDEX_OF(evidence) &&
            (IS_NO_OP(shown) || !IS_OF_NEW_HISTORY(latest[m].epochs))))
}

proctype election(byte m; byte t) {
end:
    do
    :: d_step { /* The other member elects it. */
        term[m] < t && term[1 - m] < t && RANK(log[m]) >= RANK(log[1 - m]) -> enter_term(1 - m, t); lead(m, t)
    }
    :: d_step { /* The witness elects it. */
        term[m] < t && stored.serial != 0 && witness_term < t &&
        RANK(log[m]) >= ID(stored.floor_term, stored.floor_index) &&
        (stored.holders == 0 || stored.holders == BIT(m) || TERM_OF(log[m]) > stored.of_term) ->
        witness_term = t; lead(m, t)
    }
    od
}

proctype leader(byte m) {
end:
    do
    :: d_step { /* It appends its epoch once its no-op is committed. */
        leads[m] && commit[m] != 0 && log[m] < EPOCH(REIGN_OF(log[m])) -> log[m]++
    }
    :: d_step { /* It appends a write once its epoch is committed. */
        leads[m] && commit[m] >= EPOCH(REIGN_OF(log[m])) && log[m] < EPOCH(REIGN_OF(log[m])) + WRITES -> log[m]++
    }
    :: d_step { /* The other member copies its log. */
        leads[m] && term[1 - m] <= term[m] && log[1 - m] != log[m] -> enter_term(1 - m, term[m]); log[1 - m] = log[m]
    }
    :: d_step { /* It commits with the other member. */
        leads[m] && REIGN_OF(log[1 - m]) == REIGN_OF(log[m]) && log[1 - m] > commit[m] -> commit_up_to(m, log[1 - m])
    }
    :: d_step { /* It commits with the witness. */
        counts_witness[m] && log[m] > commit[m] -> commit_up_to(m, log[m])
    }
    od
}

/* It asks the witness to stand in, or releases it. */
proctype ask(byte m; byte set; bool knows_all) {
end:
    do
    :: d_step { leads[m] && sent_count < (is_rolled_back -> NEW_RECORDS : OLD_RECORDS) -> send_record(m, set, knows_all) }
    od
}

/* The latest record of member m arrives. */
proctype receive(byte m) {
end:
    do
    :: d_step {
        latest[m].serial != 0 && latest[m].of_term >= witness_term &&
        (latest[m].of_term != stored.of_term || latest[m].serial >= stored.serial) ->
        if
        :: stored.epochs != 0 && RULE(SAME_HISTORY) -> compare_histories(m)
        :: else -> is_refused = false
        fi;
        if
        :: is_refused || (RULE(COMMITTED_FLOOR) && stored.serial != 0 && SINKS_BELOW_COMMIT(latest[m])) ->
            assert(is_rolled_back && !LOG_HAS(sent_with[m], shown)) /* No refusal is a false alarm. */
        :: else ->
            if
            :: latest[m].of_term != stored.of_term || latest[m].serial != stored.serial ->
                check_evidence(m);
                copy_record(stored, latest[m]); witness_term = stored.of_term; shown = shown_by[m]
            :: else
            fi;
            if
            :: IS_STORED(latest[m]) || !RULE(SAME_RECORD) -> counts_witness[m] = (latest[m].holders != 0)
            :: else
            fi
        fi
    }
    od
}

inline copy_disk(m) {
    copied_term[m] = term[m]; copied_log[m] = log[m]
}

/* The member restarts, and none of its earlier messages arrives any more. */
inline roll_back(m) {
    enter_term(m, copied_term[m]); log[m] = copied_log[m];
    copied_term[m] = 0; copied_log[m] = 0
}

/* Merges states that differ only in reigns that neither a log nor the witness remembers. */
inline forget_lost_reigns() {
    for (i : 1 .. TERMS) {
        if
        :: END_IN(log[0], i) == 0 && END_IN(log[1], i) == 0 && !HAS(stored.epochs, i) && i != REIGN_OF(shown) ->
            elected_with[i] = 0; preceding[i] = 0;
            for (j : 1 .. TERMS) { inherited[i * REIGNS + j] = 0 }
        :: else
        fi
    }
}

proctype operator() {
end:
    do
    :: d_step { /* Copies of one instant also keep what was committed then. */
        !is_rolled_back && COPIES == TOGETHER -> copy_disk(0); copy_disk(1); copied_committed = committed
    }
    :: d_step { !is_rolled_back && COPIES != TOGETHER -> copy_disk(0) }
    :: d_step { !is_rolled_back && COPIES != TOGETHER -> copy_disk(1) }
    :: d_step {
        !is_rolled_back && (COPIES != APART || (copied_term[0] <= witness_term && copied_term[1] <= witness_term)) ->
        roll_back(0); roll_back(1); forget_lost_reigns();
        is_rolled_back = true; sent_count = 0; committed = copied_committed; copied_committed = 0
    }
    od
}

init {
    byte m, t;
    atomic {
        /* Member 0 has won the first election. */
        d_step { enter_term(1, 1); lead(0, 1) }

        if
        :: COPIES != NEVER -> run operator()
        :: else
        fi;
        for (m : 0 .. 1) {
            run leader(m); run receive(m);
            run ask(m, 0, false); run ask(m, 0, true); run ask(m, BIT(m), false); run ask(m, BIT(m), true);
            for (t : 1 .. TERMS) { run election(m, t) }
        }
    }
}
