# Only in a cross-build. `./qd test --arch arm64` builds this machine's programs first.
if(CMAKE_CROSSCOMPILING)
    string(REGEX REPLACE "-arm64$" "" native ${CMAKE_BINARY_DIR})
    qd_add_test(NAME cross_mixed_cluster TIMEOUT 240 LABEL conformance AREA store
        COMMAND env QD_BUILD_DIR=${native} python3 ${CMAKE_CURRENT_SOURCE_DIR}/mixed_cluster.py
            ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:quarterdeckd>)
    add_dependencies(qd_cross_tests quarterdeckd)
    configure_file(BLACKLIST ${CMAKE_BINARY_DIR}/tests/BLACKLIST COPYONLY)
endif()
