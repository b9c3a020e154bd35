# A call from its socket to the state machine: deadlines, overload, interruptions, and who calls.
