# The first run downloads a Debian root from the machine's apt sources.
qd_python_test(packaging_install SCRIPT install.py TIMEOUT 600 COST 200 LABEL conformance AREA packaging FULL HOST_NETWORK)

# Builds the programs with other options than those of the presets that everyone uses.
function(qd_build_test name)
    qd_add_test(NAME build_${name} TIMEOUT 1800 LABEL conformance AREA packaging FULL CPU_BOUND
        COMMAND sh -c [[cmake -B "$0" "$@" && cmake --build "$0" --parallel "$(nproc)"]]
            ${CMAKE_BINARY_DIR}/${name} -S ${CMAKE_SOURCE_DIR} -DBUILD_TESTING=OFF ${ARGN})
endfunction()
qd_build_test(with_gcc --preset gcc)
qd_build_test(without_agent --preset dev -DQD_AGENT=OFF)
