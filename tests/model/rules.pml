/* What both models share: the numbers of the rules in src/raft/witness.h, and sets as masks. */

#define ONE_VOTE 1
#define FLOOR 2
#define HOLDERS 3
#define RECORD_OUTLASTS_VOTE 4
#define CURRENT_TERM 5
#define RECORD_ORDER 6
#define SYNC_FIRST 7
#define WAIT_FOR_ACKNOWLEDGEMENT 8
#define STOP_COUNTING 9
#define ALL_HOLDERS 10
#define FLOOR_COVERS_COMMIT 11
#define FLOOR_COVERS_ELECTION 12
#define BLANK_ABSTAINS 13
#define ALL_CONFIRM 14
#define INCARNATION 15
#define SAME_RECORD 16
#define SAME_HISTORY 17
#define COMMITTED_FLOOR 18
#define RELEASE_AT_STOP 19
#define WITNESS_LAST 20

/* The three comparisons of rule 17. */
#define EPOCHS_OF_FRAME 171
#define EPOCHS_OF_RECORD 172
#define PLACE_FOR_FLOOR 173

#define RULE(rule) (WITHOUT != rule)

#define BIT(element) (1 << (element))
#define HAS(set, element) (((set) >> (element)) & 1)
