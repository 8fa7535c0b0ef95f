# Precompiled headers. A few shared headers serve all targets.
include(${CMAKE_CURRENT_LIST_DIR}/QdUnity.cmake)

# The debug build optimizes only these. The tests and the simulator spend most of their time in them.
set(QD_HOT_TARGETS qd_raft qd_wal qd_store qd_kv qd_replica qd_scheduler qd_simulation qd_yaml qd_kube)

# The code that runs destructors while an exception passes takes a ninth of the compile time, and errors are values. So
# the plain debug build omits it, and every catch block, in the targets that use one of these precompiled headers. The
# others keep it: tests throw through the store and the unit engine to simulate a crash.
set(QD_SETS_WITHOUT_UNWINDING "")
if(CMAKE_BUILD_TYPE STREQUAL "Debug" AND LINUX AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT QD_SANITIZE)
    set(QD_SETS_WITHOUT_UNWINDING net qml quick)
endif()
# These would use such a header, but catch a library's exceptions. tests/tidy/unwinding.py finds one that is missing.
set(QD_CATCHING_TARGETS qd_kube_kubelet)

function(_qd_omit_unwinding target set)
    if(set IN_LIST QD_SETS_WITHOUT_UNWINDING)
        target_compile_options(${target} PRIVATE -fignore-exceptions)
    endif()
endfunction()

function(_qd_precompiled_header set)
    cmake_parse_arguments(A "" "" "HEADERS;LINKS" ${ARGN})
    file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/${set}.cpp CONTENT "// Compiled for its precompiled header only.\n")
    add_library(qd_pch_${set} STATIC EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/pch/${set}.cpp)
    set_target_properties(qd_pch_${set} PROPERTIES AUTOMOC OFF)
    target_link_libraries(qd_pch_${set} PUBLIC tl::expected ${A_LINKS})
    target_precompile_headers(qd_pch_${set} PRIVATE ${A_HEADERS})
    _qd_omit_unwinding(qd_pch_${set} ${set})
endfunction()

function(qd_precompiled_headers)
    set(core <algorithm> <array> <chrono> <cstdint> <deque> <functional> <map> <memory> <optional> <set> <string>
        <unordered_map> <variant> <vector> <QByteArray> <QCborArray> <QCborMap> <QCoreApplication> <QDateTime> <QDebug>
        <QDir> <QFile> <QFuture> <QHash> <QJsonArray> <QJsonDocument> <QJsonObject> <QList> <QLoggingCategory> <QMap>
        <QObject> <QPointer> <QRegularExpression> <QSet> <QString> <QStringList> <QTimer>
        ${CMAKE_SOURCE_DIR}/shared/base/result.h)
    set(net ${core} <QHostAddress> <QSslConfiguration> <QSslSocket> <QTcpSocket>)
    set(qml ${net} <QAbstractItemModel> <QJSEngine> <QQmlEngine> <QtQml/qqml.h>)
    set(quick ${qml} <QGuiApplication> <QPainter> <QQuickItem> <QQuickPaintedItem> <QQuickWindow>)
    set(test <QSignalSpy> <QTemporaryDir> <QTest>)
    _qd_precompiled_header(core HEADERS ${core} LINKS Qt6::Core)
    _qd_precompiled_header(optimized HEADERS ${core} LINKS Qt6::Core)
    target_compile_options(qd_pch_optimized PRIVATE $<$<CONFIG:Debug>:-O1>)
    _qd_precompiled_header(net HEADERS ${net} LINKS Qt6::Network)
    _qd_precompiled_header(qml HEADERS ${qml} LINKS Qt6::Qml)
    _qd_precompiled_header(quick HEADERS ${quick} LINKS Qt6::Quick)
    _qd_precompiled_header(test HEADERS ${net} ${test} LINKS Qt6::Network Qt6::Test)
    _qd_precompiled_header(quick_test HEADERS ${quick} ${test} LINKS Qt6::Quick Qt6::Test)
endfunction()

# Every library that the target links, directly or through libraries of ours.
function(_qd_all_links target out)
    get_target_property(pending ${target} LINK_LIBRARIES)
    set(seen "")
    while(pending)
        list(APPEND seen ${pending})
        list(FILTER pending INCLUDE REGEX "^qd_")
        foreach(link ${pending})
            if(TARGET ${link})
                get_property(more TARGET ${link} PROPERTY LINK_LIBRARIES)
                list(APPEND pending ${more})
            endif()
        endforeach()
        list(REMOVE_DUPLICATES pending)
        list(REMOVE_ITEM pending ${seen})
    endwhile()
    set(${out} ${seen} PARENT_SCOPE)
endfunction()

# Once all targets are declared, the target gets a unity build of the sources that it has now, and the precompiled
# header that fits what it links.
function(qd_fast_build target)
    set_property(GLOBAL APPEND PROPERTY QD_PCH_TARGETS ${target})
    set_property(GLOBAL APPEND PROPERTY QD_UNITY_TARGETS ${target})
    get_target_property(sources ${target} SOURCES)
    set_target_properties(${target} PROPERTIES QD_SOURCES "${sources}" UNITY_BUILD ${QD_UNITY} UNITY_BUILD_MODE GROUP)
endfunction()

# The same for the small targets that qt_add_qml_module() generates.
function(qd_fast_qml_plugin library)
    foreach(target ${library}plugin ${library}plugin_init)
        if(TARGET ${target})
            target_link_libraries(${target} PRIVATE Qt6::Qml tl::expected)
            set_property(GLOBAL APPEND PROPERTY QD_PCH_TARGETS ${target})
        endif()
    endforeach()
endfunction()

function(qd_assign_precompiled_headers)
    get_property(targets GLOBAL PROPERTY QD_PCH_TARGETS)
    foreach(target ${targets})
        _qd_all_links(${target} links)
        if(target IN_LIST QD_HOT_TARGETS)
            set(set optimized)
            target_compile_options(${target} PRIVATE $<$<CONFIG:Debug>:-O1>)
        elseif(target IN_LIST QD_CATCHING_TARGETS)
            set(set core)
        elseif("Qt6::Quick" IN_LIST links AND "Qt6::Test" IN_LIST links)
            set(set quick_test)
        elseif("Qt6::Test" IN_LIST links)
            set(set test)
        elseif("Qt6::Quick" IN_LIST links)
            set(set quick)
        elseif("Qt6::Qml" IN_LIST links)
            set(set qml)
        elseif("Qt6::Network" IN_LIST links)
            set(set net)
        else()
            set(set core)
        endif()
        # The headers are precompiled with -fPIC. CMake gives executables -fPIE, and only Debian 12's Qt overrides that.
        get_target_property(type ${target} TYPE)
        if(type STREQUAL "EXECUTABLE" AND UNIX)
            target_compile_options(${target} PRIVATE -fPIC)
        endif()
        target_precompile_headers(${target} REUSE_FROM qd_pch_${set})
        _qd_omit_unwinding(${target} ${set})
    endforeach()
endfunction()
