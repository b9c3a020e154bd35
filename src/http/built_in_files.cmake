# cmake -DOUTPUT=… -DFILES=a|b -P: writes the function of built_in_files.h.
string(REPLACE "|" ";" FILES "${FILES}")
set(rows "")
foreach(file ${FILES})
  string(REGEX MATCH "[^/]+/[^/]+$" path "${file}")
  file(READ ${file} text)
  string(APPEND rows "{\"${path}\", R\"built_in(${text})built_in\"},\n")
endforeach()
file(WRITE ${OUTPUT} "#include \"http/built_in_files.h\"
std::span<const kvbus::http::BuiltInFile> kvbus::http::built_in_files() {
static constexpr BuiltInFile files[] = {\n${rows}};
return files;
}
")
