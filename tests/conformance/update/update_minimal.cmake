if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    qd_python_test(conformance_update_minimal SCRIPT update_minimal.py TIMEOUT 1800 COST 1000 LABEL conformance
                   AREA update FULL CPU_BOUND)
endif()
