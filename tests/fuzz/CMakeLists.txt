add_executable(qd_fuzz main.cpp memory_disk.cpp memory_disk.h mutator.cpp mutator.h run.cpp run.h target.h
    targets/all.cpp targets/bus_call.cpp targets/cloud_config.cpp targets/http.cpp targets/log_message.cpp
    targets/command_line.cpp targets/user_text.cpp
    targets/notification.cpp targets/peer.cpp targets/rpc.cpp targets/store.cpp targets/unit_file.cpp targets/wal.cpp)
target_include_directories(qd_fuzz PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(qd_fuzz PRIVATE qd_base qd_raft qd_wal qd_store qd_replica qd_peer qd_etcd qd_http qd_rpc
    qd_options qd_unitfile qd_cloudconfig qd_journal_reader qd_units_bus qd_units_engine_world PkgConfig::SYSTEMD Qt6::Core Qt6::DBus)
target_sources(qd_fuzz PRIVATE targets/log_segment.cpp)
target_link_libraries(qd_fuzz PRIVATE qd_events)
target_sources(qd_fuzz PRIVATE targets/ssh_files.cpp)
target_link_libraries(qd_fuzz PRIVATE qd_ssh)
target_sources(qd_fuzz PRIVATE targets/container_request.cpp)
target_link_libraries(qd_fuzz PRIVATE qd_containers)
target_sources(qd_fuzz PRIVATE targets/cluster_dns.cpp)
target_link_libraries(qd_fuzz PRIVATE qd_kube_dns)
target_sources(qd_fuzz PRIVATE targets/kube_values.cpp)
target_link_libraries(qd_fuzz PRIVATE qd_kube_registry)
target_sources(qd_fuzz PRIVATE targets/images.cpp)
target_link_libraries(qd_fuzz PRIVATE qd_images)
target_sources(qd_fuzz PRIVATE targets/docker_api.cpp)
target_link_libraries(qd_fuzz PRIVATE qd_docker)
target_sources(qd_fuzz PRIVATE targets/overlay_values.cpp)
target_link_libraries(qd_fuzz PRIVATE qd_network)
target_sources(qd_fuzz PRIVATE targets/native_container.cpp)
target_link_libraries(qd_fuzz PRIVATE qd_nativeruntime)
target_sources(qd_fuzz PRIVATE targets/pod_streams.cpp)
target_link_libraries(qd_fuzz PRIVATE qd_kube_streams_engine)
target_sources(qd_fuzz PRIVATE targets/kube_schema.cpp)
target_link_libraries(qd_fuzz PRIVATE qd_kube_schema)
set_target_properties(qd_fuzz PROPERTIES OUTPUT_NAME qd-fuzz AUTOMOC OFF)

# Each target replays its corpus, then mutates it: briefly with a fixed seed, and in --full with a new seed for a total
# of five minutes (store) and one minute (the others).
set(targets_store wal wal-snapshot peer-frame snapshot-ship raft-message http-request form store-command keyspace rpc-frame)
set(targets_units unit-file log-message notification bus-call)
set(targets_cloudconfig cloud-config)
set(targets_base command-line user-text log-segment ssh-files)
list(APPEND targets_pods kube-values)
list(APPEND targets_pods cluster-dns)
set(targets_containers native-container overlay-values container-request image-name image-document docker-api)
list(APPEND targets_pods pod-stream)
list(APPEND targets_pods kube-protobuf kube-patch kube-yaml)
set(all_targets)
foreach(area store units cloudconfig base containers pods)
    set(seconds 12)
    if(area STREQUAL "store")
        set(seconds 30)
    endif()
    foreach(target ${targets_${area}})
        set(arguments --target ${target} --corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus --keep ${CMAKE_BINARY_DIR}/fuzz)
        qd_add_test(NAME fuzz_${target} COMMAND qd_fuzz ${arguments} --seconds 2 --seed 1 LABEL fuzz AREA ${area})
        qd_add_test(NAME fuzz_${target}_long
            COMMAND sh -c [[exec "$@" --seed "${QD_TEST_SEED:-1}"]] sh $<TARGET_FILE:qd_fuzz> ${arguments} --seconds ${seconds}
            TIMEOUT 120 LABEL fuzz AREA ${area} FULL CPU_BOUND)
        list(APPEND all_targets ${target})
    endforeach()
endforeach()

qd_python_test(fuzz_sanitizers SCRIPT sanitizers.py ARGS ${all_targets}
    TIMEOUT 900 LABEL fuzz AREA store units cloudconfig base containers FULL CPU_BOUND)
qd_fast_build(qd_fuzz)
set_target_properties(qd_fuzz PROPERTIES UNITY_BUILD OFF) # the targets have conflicting using-directives
