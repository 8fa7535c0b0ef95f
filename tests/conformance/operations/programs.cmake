qd_python_test(conformance_dns_providers SCRIPT dns_providers.py TIMEOUT 400 LABEL conformance AREA operations FULL)

# Runs a suite again, with the programs that the archive and the image take from Debian unstable.
function(qd_unstable_test suite)
    cmake_path(GET suite STEM name)
    qd_python_test(conformance_unstable_${name} SCRIPT ../../support/unstable_programs.py
        ARGS ${CMAKE_CURRENT_LIST_DIR}/${suite} ${ARGN} TIMEOUT 900 LABEL conformance AREA operations FULL)
endfunction()

# They are downloaded with the image's packages.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    qd_python_test(conformance_backup_versions SCRIPT backup_versions.py TIMEOUT 600 LABEL conformance AREA operations
        FULL)
    qd_unstable_test(dns_providers.py)
    qd_unstable_test(ingress_certificates.py Certificates Refusals)
    qd_unstable_test(backup.py TargetsOnExternalEtcd)
    qd_unstable_test(backup_files.py)
    qd_unstable_test(../containers/image_layers.py)
    qd_unstable_test(../containers/image_pull.py)
endif()
