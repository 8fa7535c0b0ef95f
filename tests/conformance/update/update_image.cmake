# ./qd test --full first downloads the image's Debian packages, because the tests have no network.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    qd_python_test(conformance_update_image SCRIPT update_image.py TIMEOUT 1200 COST 1000 LABEL conformance AREA update
                   FULL CPU_BOUND)
endif()
