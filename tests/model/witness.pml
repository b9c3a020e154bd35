/* Raft with a witness, for spin. src/raft/witness.h has the rules, and README.md the abstractions.
 *
 * Each process is one kind of step for one choice of its arguments, so spin tries all orders of all steps.
 * The bounds come from the command line:
 *   MEMBERS                 members with data, numbered from 0; at most 4
 *   OLD_VOTERS, NEW_VOTERS  masks, in which the witness is 16; if they differ, a leader may change from one to the other
 *   TERMS, ENTRIES, RECORDS the highest term, the longest log, and the records of all leaders together
 *   LOSSES                  how often the witness may lose its disk
 *   STOPS                   1 if a leader may stop cleanly, or 0
 *   WITHOUT                 the rule that is removed, or 0
 */

#include "rules.pml"

/* A set of voters is a mask. */
#define WITNESS BIT(4)
#define SIZE(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3) + HAS(set, 4))
#define CONTAINS(set, subset) (((set) & (subset)) == (subset))

#define OLD 0
#define JOINT 1
#define NEW 2
#define IS_MAJORITY(set, voters) (2 * SIZE((set) & voters) > SIZE(voters))
#define IS_QUORUM(set, phase) \
    ((phase == NEW || IS_MAJORITY(set, OLD_VOTERS)) && (phase == OLD || IS_MAJORITY(set, NEW_VOTERS)))
#define DATA_VOTERS(phase) (((phase == NEW -> 0 : OLD_VOTERS) | (phase == OLD -> 0 : NEW_VOTERS)) & ~WITNESS)
#define LASTING_VOTERS(phase) ((phase == NEW -> NEW_VOTERS : OLD_VOTERS) & (phase == OLD -> OLD_VOTERS : NEW_VOTERS))

/* An entry's id orders logs as an election does. The id of its last entry names a whole log. */
#define ID(term, index) ((term) * (ENTRIES + 1) + (index))
#define TERM_OF(id) ((id) / (ENTRIES + 1))
#define INDEX_OF(id) ((id) % (ENTRIES + 1))
#define IDS ID(TERMS + 1, 0)
byte entry[IDS];    /* entry[ID(t, i)] is the id of entry i in the log of the leader of term t. */
byte phase_at[IDS]; /* This membership is in effect from that entry on. */
#define LOG_HAS(log, id) (INDEX_OF(id) <= INDEX_OF(log) && entry[ID(TERM_OF(log), INDEX_OF(id))] == (id))

/* What a member has on its disk. */
byte term[MEMBERS];
bool has_voted[MEMBERS];
byte log[MEMBERS];

/* What a member has in its memory. */
#define FOLLOWER 0
#define CANDIDATE 1
#define LEADER 2
byte role[MEMBERS];
byte votes[MEMBERS];
byte needed[MEMBERS]; /* The vote of the witness counts only with that of one of these members. */
byte latest_record[MEMBERS];
byte holders[MEMBERS]; /* The leader counts the witness for what these members have. */
byte acknowledged[IDS];

/* What the leader of each term has done. */
bool has_leader[TERMS + 1];
byte elected_with[TERMS + 1];
byte last[TERMS + 1];
byte committed[TERMS + 1];

/* Each record that was ever sent may arrive at any time, and repeatedly. Its place is its serial number. */
typedef Record { byte of_term, of_holders, floor, for_incarnation };
Record sent[RECORDS + 1];
byte sent_count;
byte record_at_stop; /* the last record of the leader that has stopped cleanly */

/* The witness. Only `received` is not on its disk. */
byte witness_term;
bool witness_has_voted;
byte stored, received;
bool is_blank;
byte incarnation;

#define IN_TERM(member, t) ((member < MEMBERS && term[member % MEMBERS] <= t) << member)
#define NOT_BEYOND(t) (IN_TERM(0, t) | IN_TERM(1, t) | IN_TERM(2, t) | IN_TERM(3, t))
#define WITNESS_FOLLOWS(set, m) \
    (holders[m] != 0 && (RULE(ALL_HOLDERS) -> CONTAINS(set, holders[m]) : ((set) & holders[m]) != 0))
#define WITH_WITNESS(set, m) (WITNESS_FOLLOWS(set, m) -> (set) | WITNESS : (set))
#define REACHES_FLOOR(m) (log[m] >= sent[stored].floor || !RULE(FLOOR))
#define NEEDED_BY(m) (TERM_OF(log[m]) <= sent[stored].of_term && RULE(HOLDERS) -> sent[stored].of_holders : 0)
#define ASKS_WITNESS(m) \
    (HAS(LASTING_VOTERS(phase_at[log[m]]), m) || IS_QUORUM(votes[m] | WITNESS, phase_at[log[m]]) || !RULE(WITNESS_LAST))
#define COUNTED(voters, one_of) (one_of == 0 || ((voters) & one_of) != 0 -> (voters) : (voters) & ~WITNESS)
#define LEADER_PHASE(m) phase_at[last[term[m]]]

hidden byte i, j;

inline become_follower(member) {
    for (j : 1 .. ENTRIES) {
        acknowledged[ID(term[member], j)] = (role[member] == LEADER -> 0 : acknowledged[ID(term[member], j)])
    }
    role[member] = FOLLOWER; votes[member] = 0; needed[member] = 0; latest_record[member] = 0; holders[member] = 0
}

inline enter_term(member, new_term) {
    if
    :: term[member] < new_term -> become_follower(member); term[member] = new_term; has_voted[member] = false
    :: else
    fi
}

inline append(m, phase) {
    i = ID(term[m], INDEX_OF(last[term[m]]) + 1);
    entry[i] = i; phase_at[i] = phase; last[term[m]] = i
}

/* Leader Completeness, for commits before and after an election. */
inline check_leaders() {
    for (i : 1 .. TERMS) {
        for (j : i + 1 .. TERMS) {
            assert(committed[i] == 0 || !has_leader[j] || LOG_HAS(elected_with[j], committed[i]))
        }
    }
    skip /* A loop must not end a d_step. */
}

/* Sends a record with these holders. The empty set releases the witness. */
inline send_record(m, set) {
    sent_count++;
    sent[sent_count].of_term = term[m];
    sent[sent_count].of_holders = set;
    i = (RULE(FLOOR_COVERS_COMMIT) -> committed[term[m]] : 0);
    j = (RULE(FLOOR_COVERS_ELECTION) -> elected_with[term[m]] : 0);
    sent[sent_count].floor = (i > j -> i : j);
    i = NOT_BEYOND(term[m]);
    j = (RULE(ALL_CONFIRM) -> CONTAINS(i, DATA_VOTERS(LEADER_PHASE(m))) : IS_QUORUM(i, LEADER_PHASE(m)));
    sent[sent_count].for_incarnation = (is_blank && j -> incarnation : sent[latest_record[m]].for_incarnation);
    latest_record[m] = sent_count;
    holders[m] = (RULE(WAIT_FOR_ACKNOWLEDGEMENT) -> (RULE(STOP_COUNTING) && set != holders[m] -> 0 : holders[m]) : set)
}

inline acknowledge_record() {
    for (i : 0 .. MEMBERS - 1) {
        holders[i] = (latest_record[i] == received -> sent[received].of_holders : holders[i])
    }
    skip
}

proctype member(byte m) {
end:
    do
    :: d_step { /* It restarts. */
        role[m] != FOLLOWER -> become_follower(m)
    }
    :: d_step { /* It campaigns. */
        term[m] < TERMS && HAS(DATA_VOTERS(phase_at[log[m]]) | OLD_VOTERS, m) ->
        i = term[m] + 1; enter_term(m, i);
        role[m] = CANDIDATE; has_voted[m] = true; votes[m] = BIT(m)
    }
    :: d_step { /* The witness votes for it. */
        role[m] == CANDIDATE && (votes[m] & WITNESS) == 0 && ASKS_WITNESS(m) && received == 0 &&
        (!is_blank || !RULE(BLANK_ABSTAINS)) &&
        (witness_term < term[m] || (witness_term == term[m] && (!witness_has_voted || !RULE(ONE_VOTE)))) &&
        REACHES_FLOOR(m) ->
        needed[m] = NEEDED_BY(m);
        witness_term = term[m]; witness_has_voted = true; votes[m] = votes[m] | WITNESS;
        stored = (RULE(RECORD_OUTLASTS_VOTE) -> stored : 0)
    }
    :: d_step { /* It wins. */
        role[m] == CANDIDATE && IS_QUORUM(COUNTED(votes[m], needed[m]), phase_at[log[m]]) ->
        assert(!has_leader[term[m]]); /* Election Safety */
        role[m] = LEADER; votes[m] = 0; needed[m] = 0;
        has_leader[term[m]] = true; elected_with[term[m]] = log[m]; last[term[m]] = log[m];
        for (i : 1 .. INDEX_OF(log[m])) { entry[ID(term[m], i)] = entry[ID(TERM_OF(log[m]), i)] }
        check_leaders()
    }
    :: d_step { /* It proposes a write. */
        role[m] == LEADER && INDEX_OF(last[term[m]]) < ENTRIES -> j = LEADER_PHASE(m); append(m, j)
    }
    :: d_step { /* It begins a change of members, or ends one whose first entry is committed. */
        OLD_VOTERS != NEW_VOTERS && role[m] == LEADER && INDEX_OF(last[term[m]]) < ENTRIES &&
        (LEADER_PHASE(m) == OLD || (LEADER_PHASE(m) == JOINT && phase_at[committed[term[m]]] == JOINT)) ->
        j = LEADER_PHASE(m) + 1; append(m, j)
    }
    :: d_step { /* It confirms a read. All voters that have not left its term may answer the heartbeat. */
        role[m] == LEADER && committed[term[m]] != 0 ->
        i = NOT_BEYOND(term[m]);
        i = WITH_WITNESS(i, m) | (!is_blank && witness_term <= term[m] -> WITNESS : 0);
        for (j : term[m] + 1 .. TERMS) { assert(!IS_QUORUM(i, LEADER_PHASE(m)) || committed[j] == 0) }
        skip
    }
    od
}

proctype vote(byte m; byte voter) {
end:
    do
    :: d_step {
        role[m] == CANDIDATE && log[m] >= log[voter] && HAS(DATA_VOTERS(phase_at[log[m]]), voter) &&
        (term[voter] < term[m] || (term[voter] == term[m] && !has_voted[voter])) ->
        enter_term(voter, term[m]); has_voted[voter] = true; votes[m] = votes[m] | BIT(voter)
    }
    od
}

/* Member m syncs the log of the leader of term t up to index n. That leader may be m, or may be gone. */
#define WANTED entry[ID(t, n)]
#define IS_LED(t) (LEADS(0, t) || LEADS(1, t) || LEADS(2, t) || LEADS(3, t))
#define LEADS(member, t) (role[member % MEMBERS] == LEADER && term[member % MEMBERS] == t)
proctype replicate(byte m; byte t; byte n) {
end:
    do
    :: d_step {
        WANTED != 0 && term[m] <= t && (!LOG_HAS(log[m], WANTED) || term[m] < t) ->
        enter_term(m, t);
        if
        :: role[m] == CANDIDATE -> become_follower(m)
        :: else
        fi;
        log[m] = (LOG_HAS(log[m], WANTED) -> log[m] : WANTED);
        for (i : INDEX_OF(elected_with[t]) + 1 .. n) {
            acknowledged[ID(t, i)] = (IS_LED(t) -> acknowledged[ID(t, i)] | BIT(m) : 0)
        }
        skip
    }
    od
}

/* Only entries of the leader's own term are acknowledged. */
proctype commit(byte m; byte n) {
end:
    do
    :: d_step {
        role[m] == LEADER && ID(term[m], n) > committed[term[m]] && acknowledged[ID(term[m], n)] != 0 &&
        IS_QUORUM(WITH_WITNESS(acknowledged[ID(term[m], n)], m), LEADER_PHASE(m)) ->
        committed[term[m]] = ID(term[m], n); check_leaders()
    }
    od
}

/* A leader may ask for any holders at any time, so safety does not depend on how it detects failures. */
proctype ask(byte m; byte set) {
end:
    do
    :: d_step { role[m] == LEADER && sent_count < RECORDS -> send_record(m, set) }
    od
}

/* Member m stops cleanly as the leader, or starts again after some leader has done so. */
#define STOPPED_TERM sent[record_at_stop].of_term
proctype clean_stop(byte m) {
end:
    do
    :: d_step {
        role[m] == LEADER && record_at_stop == 0 && sent_count < RECORDS ->
        if
        :: RULE(RELEASE_AT_STOP) -> send_record(m, 0)
        :: else
        fi;
        record_at_stop = latest_record[m]; become_follower(m)
    }
    :: d_step { /* The vote of the witness suffices for a member that has all that the leader had to keep. */
        record_at_stop != 0 && stored == record_at_stop &&
        LOG_HAS(log[m], committed[STOPPED_TERM]) && LOG_HAS(log[m], elected_with[STOPPED_TERM]) ->
        i = NEEDED_BY(m);
        assert(REACHES_FLOOR(m) && IS_QUORUM(COUNTED(BIT(m) | WITNESS, i), phase_at[log[m]]))
    }
    od
}

proctype receive(byte serial) {
end:
    do
    :: d_step {
        serial <= sent_count && serial != stored && received == 0 &&
        (sent[serial].of_term >= witness_term || !RULE(CURRENT_TERM)) &&
        (sent[serial].of_term != sent[stored].of_term || serial > stored || !RULE(RECORD_ORDER)) &&
        (!is_blank || sent[serial].for_incarnation == incarnation ||
         (sent[serial].for_incarnation != 0 && !RULE(INCARNATION))) ->
        received = serial;
        if
        :: !RULE(SYNC_FIRST) -> acknowledge_record()
        :: else
        fi
    }
    od
}

proctype witness() {
end:
    do
    :: d_step { /* It syncs a record. */
        received != 0 ->
        acknowledge_record();
        witness_term = (sent[received].of_term > witness_term -> sent[received].of_term : witness_term);
        witness_has_voted = true; stored = received; received = 0; is_blank = false
    }
    :: d_step { /* It restarts. */
        received != 0 -> received = 0
    }
    :: d_step { /* It loses its disk. */
        incarnation < LOSSES ->
        incarnation++; is_blank = true; witness_term = 0; witness_has_voted = false; stored = 0; received = 0
    }
    od
}

init {
    byte m, a, b;
    atomic {
        /* Member 0 has won the first election. */
        for (m : 0 .. MEMBERS - 1) { term[m] = 1; has_voted[m] = true }
        role[0] = LEADER; has_leader[1] = true;

        run witness();
        for (a : 1 .. RECORDS) { run receive(a) }
        for (m : 0 .. MEMBERS - 1) {
            run member(m);
            if
            :: STOPS -> run clean_stop(m)
            :: else
            fi;
            for (a : 0 .. MEMBERS - 1) {
                if
                :: a != m -> run vote(m, a)
                :: else
                fi
            }
            for (b : 1 .. ENTRIES) {
                run commit(m, b);
                for (a : 1 .. TERMS) { run replicate(m, a, b) }
            }
            /* The holders and the witness are a majority. During a change, any members may be holders. */
            for (a : 0 .. BIT(MEMBERS) - 1) {
                if
                :: a == 0 || SIZE(a) == SIZE(OLD_VOTERS) / 2 || OLD_VOTERS != NEW_VOTERS -> run ask(m, a)
                :: else
                fi
            }
        }
    }
}
