# cmake -DROOT=… -DOUTPUT=… -DSOURCES=a|b -P: writes down where each mutant stands in the code, with the lines around
# it, as story/mutant_sites.h declares it.
string(REPLACE "|" ";" SOURCES "${SOURCES}")
string(REPEAT "[^\n]*\n" 4 four_lines)
string(REPEAT "[^\n]*\n?" 4 up_to_four_lines)
set(sites "")
foreach(source ${SOURCES})
  file(READ ${ROOT}/${source} text)
  string(REGEX MATCHALL "mutated\\(Mutant::[a-z0-9_]+\\)" calls "${text}")
  foreach(call ${calls})
    string(REGEX REPLACE ".*::(.*)\\)" "\\1" name "${call}")
    string(FIND "${text}" "${call}" place)
    string(SUBSTRING "${text}" 0 ${place} before)
    string(SUBSTRING "${text}" ${place} -1 behind)
    string(REGEX REPLACE "[^\n]+" "" line_ends "${before}")
    string(LENGTH "\n${line_ends}" line)
    string(REGEX MATCH "\n${four_lines}[^\n]*$" before "${before}")
    string(SUBSTRING "${before}" 1 -1 before)
    string(REGEX MATCH "^${up_to_four_lines}" behind "${behind}")
    string(APPEND sites "{\"${name}\", \"${source}\", \"${line}\", R\"code(${before}${behind})code\"},\n")
  endforeach()
endforeach()
file(WRITE ${OUTPUT}.new "#include \"sim/story/mutant_sites.h\"
std::span<const kvbus::sim::MutantSite> kvbus::sim::mutant_sites() {
static constexpr MutantSite sites[] = {\n${sites}};
return sites;
}
")
file(COPY_FILE ${OUTPUT}.new ${OUTPUT} ONLY_IF_DIFFERENT)
