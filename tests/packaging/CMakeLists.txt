# The first run downloads a Debian root from the machine's apt sources.
qd_python_test(packaging_install SCRIPT install.py TIMEOUT 600 COST 200 LABEL conformance AREA packaging FULL HOST_NETWORK)

qd_python_test(packaging_hardening_flags SCRIPT hardening.py ARGS Flags LABEL conformance AREA packaging)
if(CMAKE_BUILD_TYPE MATCHES "Rel")
    qd_python_test(packaging_hardening SCRIPT hardening.py ARGS Packages TIMEOUT 300 LABEL conformance AREA packaging)
endif()

# Builds the programs with other options than those of the presets that everyone uses. The build directory is mounted
# over this one, whose path is in the precompiled headers, so that ccache serves the files that do not differ.
function(qd_build_test name)
    qd_add_test(NAME build_${name} TIMEOUT 1800 LABEL conformance AREA packaging FULL CPU_BOUND
        COMMAND unshare --mount sh -c [[mkdir -p "$0/$1" && mount --bind "$0/$1" "$0" && cd "$0" && shift &&
                                        cmake -B . "$@" && cmake --build . --parallel "$(nproc)"]]
            ${CMAKE_BINARY_DIR} build-${name} -S ${CMAKE_SOURCE_DIR} -DBUILD_TESTING=OFF ${ARGN})
endfunction()
qd_build_test(with_gcc --preset gcc)
qd_build_test(without_agent --preset dev -DQD_AGENT=OFF)
