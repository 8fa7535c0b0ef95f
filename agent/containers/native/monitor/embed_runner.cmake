# Writes probe_runner.cpp, which holds the bytes of PROGRAM.
file(SIZE ${PROGRAM} size)
file(READ ${PROGRAM} bytes HEX)
string(REGEX REPLACE "(..)" "'\\\\x\\1'," bytes ${bytes})
file(WRITE probe_runner.cpp "#include <string_view>
static const char bytes[] = {${bytes}};
namespace qd::monitor { extern const std::string_view kProbeRunnerProgram(bytes, ${size}); }
")
