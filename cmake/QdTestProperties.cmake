# Registers tests with CTest. docs/testing.md describes the tiers, areas and namespaces.

set(QD_TEST_LABELS unit gui conformance fuzz simulation bench tidy)
# A timeout detects a hang. It must not expire because other tests or a compiler share the CPUs.
set(QD_TIMEOUT_FACTOR 4)
if(CMAKE_CROSSCOMPILING)
    set(QD_TIMEOUT_FACTOR 20) # under qemu-user
endif()

# The area of a test that names none follows from its directory below tests/, tests/unit/ or tests/bench/. The longest
# path listed here counts; any other directory is its own area.
set(QD_AREA_DIRECTORIES_base shared cluster/control node/events)
set(QD_AREA_DIRECTORIES_store cluster node simulation)
set(QD_AREA_DIRECTORIES_units host shared/unitfile)
set(QD_AREA_DIRECTORIES_journal host/journal console/logs)
set(QD_AREA_DIRECTORIES_cloudconfig host/cloudconfig)
set(QD_AREA_DIRECTORIES_fleet console/fleetctl)
set(QD_AREA_DIRECTORIES_cli console/cli console/doctor)
set(QD_AREA_DIRECTORIES_console gui node/health node/metrics shared/model)
set(QD_AREA_DIRECTORIES_containers network)
set(QD_AREA_DIRECTORIES_pods kube console/kube console/rolling_update)

# qd_add_test(NAME name COMMAND program [argument...] [option...])
#   TIMEOUT seconds   on an idle machine, default 60; CTest allows QD_TIMEOUT_FACTOR times as long
#   LABEL kind        one of QD_TEST_LABELS, default unit
#   AREA area...      default: derived from the directory
#   COST seconds      approximate duration; longer tests start first
#   LOCK resource...  swap, loop or realtime; tests that name the same resource do not run together
#   RELEASE commit... the releases whose programs it runs (tools/released_builds.py); adds the labels release-COMMIT
#   CPU_BOUND         keeps a CPU busy throughout, so it takes two of CTest's job slots
#   HOST_NETWORK      gets no network namespace, for a test that downloads packages
#   HOST_CGROUPS      gets no cgroups of its own, for a test that must start in the root cgroup
#   FULL              runs only with --full (implied by LABEL bench)
#   SERIAL            runs alone (implied by LABEL bench)
function(qd_add_test)
    cmake_parse_arguments(PARSE_ARGV 0 A
        "FULL;SERIAL;CPU_BOUND;HOST_NETWORK;HOST_CGROUPS" "NAME;TIMEOUT;LABEL;COST" "COMMAND;AREA;LOCK;RELEASE")
    if(A_UNPARSED_ARGUMENTS)
        message(FATAL_ERROR "${A_NAME}: unknown arguments: ${A_UNPARSED_ARGUMENTS}")
    endif()
    list(POP_FRONT A_COMMAND program)
    if(TARGET ${program})
        set(program ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:${program}>)
    endif()
    set(isolate python3 ${CMAKE_SOURCE_DIR}/tests/support/isolate.py)
    if(A_HOST_NETWORK)
        list(APPEND isolate --host-network)
    endif()
    if(A_HOST_CGROUPS)
        list(APPEND isolate --host-cgroups)
    endif()
    if("realtime" IN_LIST A_LOCK)
        list(APPEND isolate --realtime)
    endif()
    add_test(NAME ${A_NAME} COMMAND ${isolate} ${program} ${A_COMMAND})
    _qd_test_properties(${A_NAME} "${A_TIMEOUT}" "${A_LABEL}" ${A_AREA})
    if(A_FULL)
        set_property(TEST ${A_NAME} APPEND PROPERTY LABELS full)
    endif()
    foreach(commit ${A_RELEASE})
        set_property(TEST ${A_NAME} APPEND PROPERTY LABELS release-${commit})
    endforeach()
    if(A_CPU_BOUND)
        set_property(TEST ${A_NAME} PROPERTY PROCESSORS 2)
    endif()
    if(A_SERIAL)
        set_property(TEST ${A_NAME} PROPERTY RUN_SERIAL TRUE)
    endif()
    if(A_COST)
        set_property(TEST ${A_NAME} PROPERTY COST ${A_COST})
    endif()
    if(A_LOCK)
        set_property(TEST ${A_NAME} PROPERTY RESOURCE_LOCK ${A_LOCK})
    endif()
endfunction()

# qd_python_test(name SCRIPT file.py [ARGS argument...] [options of qd_add_test])
function(qd_python_test name)
    cmake_parse_arguments(PARSE_ARGV 1 A "" "SCRIPT" "")
    set(options ${A_UNPARSED_ARGUMENTS})
    # Everything after ARGS continues COMMAND, up to the next keyword.
    list(FIND options ARGS arguments)
    set(command COMMAND python3 ${CMAKE_CURRENT_LIST_DIR}/${A_SCRIPT})
    if(arguments EQUAL -1)
        list(APPEND options ${command})
    else()
        list(REMOVE_AT options ${arguments})
        list(INSERT options ${arguments} ${command})
    endif()
    qd_add_test(NAME ${name} ${options})
endfunction()

# Sets `result` to the area of the current directory: tests/unit/store/raft and tests/simulation are both "store".
function(_qd_directory_area result)
    file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR}/tests ${CMAKE_CURRENT_SOURCE_DIR})
    string(REGEX REPLACE "^(unit|bench)/" "" path "${path}")
    string(REGEX MATCH "^[^/]+" group "${path}")
    set(${result} ${group} PARENT_SCOPE)
    foreach(directory ${group} ${path})
        foreach(area base store units journal cloudconfig fleet cli console containers pods)
            if(directory IN_LIST QD_AREA_DIRECTORIES_${area})
                set(${result} ${area} PARENT_SCOPE)
            endif()
        endforeach()
    endforeach()
endfunction()

# _qd_test_properties(name timeout label [area...]): the properties that every test has.
function(_qd_test_properties name timeout label)
    if(NOT timeout)
        set(timeout 60)
    endif()
    if(NOT label)
        set(label unit)
    endif()
    if(NOT label IN_LIST QD_TEST_LABELS)
        message(FATAL_ERROR "${name}: unknown LABEL ${label}. Available: ${QD_TEST_LABELS}")
    endif()
    set(areas ${ARGN})
    if(NOT areas)
        _qd_directory_area(areas)
    endif()
    set(labels ${label} ${areas})
    list(REMOVE_DUPLICATES labels)
    if(label STREQUAL "bench")
        list(APPEND labels full)
        set_property(TEST ${name} PROPERTY RUN_SERIAL TRUE)
    endif()
    # A new build directory has no timing data, so estimate the duration from the timeout.
    if(timeout GREATER 60)
        math(EXPR cost "${timeout} / 12")
        set_property(TEST ${name} PROPERTY COST ${cost})
    endif()
    math(EXPR timeout "${timeout} * ${QD_TIMEOUT_FACTOR}")
    set(environment
        # The script engine's memory limit must fail an allocation rather than abort, and it has its own signal stack.
        ASAN_OPTIONS=use_sigaltstack=0:allocator_may_return_null=1:handle_abort=1
        UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1
        TSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/tests/support/tsan.supp
        QT_QPA_PLATFORM=offscreen
        QTEST_FUNCTION_TIMEOUT=${timeout}000
        QD_TEST_NAME=${name}
        QD_BUILD_DIR=${CMAKE_BINARY_DIR}
        QD_SOURCE_DIR=${CMAKE_SOURCE_DIR}
        QD_PROOFS=${CMAKE_BINARY_DIR}/proofs
        PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support)
    set_tests_properties(${name} PROPERTIES TIMEOUT ${timeout} LABELS "${labels}" ENVIRONMENT "${environment}")
    if(QD_SANITIZE) # a test may ignore the exit status of a program that it starts
        set_property(TEST ${name} PROPERTY FAIL_REGULAR_EXPRESSION "ERROR: [A-Za-z]+Sanitizer" "[0-9]: runtime error: ")
    endif()
endfunction()

# Suppresses one false report of UBSan in one test. docs/testing.md, "Sanitizers", lists the causes.
function(qd_ubsan_suppress name pattern)
    if(QD_SANITIZE)
        set(file ${CMAKE_CURRENT_BINARY_DIR}/${name}.supp)
        file(WRITE ${file} "${pattern}\n")
        get_property(environment TEST ${name} PROPERTY ENVIRONMENT)
        list(TRANSFORM environment APPEND ":suppressions=${file}" REGEX "^UBSAN_OPTIONS=")
        set_property(TEST ${name} PROPERTY ENVIRONMENT "${environment}")
    endif()
endfunction()
