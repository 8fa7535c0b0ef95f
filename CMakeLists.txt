cmake_minimum_required(VERSION 3.25)
project(Quarterdeck VERSION 0.1.0 LANGUAGES CXX
        DESCRIPTION "Runs and operates a CoreOS-style cluster")

if(POLICY CMP0174)
    cmake_policy(SET CMP0174 NEW) # an empty keyword argument is an empty string
endif()

include(CMakeDependentOption)
option(QD_AGENT "Build the programs of a node; without them, only the console and qdctl" ON)
cmake_dependent_option(BUILD_TESTING "Build the tests and benchmarks" ON QD_AGENT OFF)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)
include(GNUInstallDirs)
include(QdCompiler)
include(QdTargets)

find_package(Qt6 6.4 REQUIRED COMPONENTS Core Network DBus Qml Quick QuickControls2 Test QuickTest)
if(Qt6_VERSION VERSION_GREATER_EQUAL 6.5)
    add_compile_options(-Wno-deprecated-declarations) # Qt 6.4 lacks the replacements
endif()
# Qt gives each test target two folder definitions of its own (for QFINDTESTDATA, which we do not use);
# they would make the shared precompiled header unfit.
set_property(TARGET Qt6::Test PROPERTY INTERFACE_COMPILE_DEFINITIONS QT_TESTLIB_LIB)
find_package(OpenSSL 3 REQUIRED)
find_package(tl-expected REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(SSH REQUIRED IMPORTED_TARGET libssh)
pkg_check_modules(VTERM REQUIRED IMPORTED_TARGET vterm)
pkg_check_modules(READLINE REQUIRED readline)
find_library(WSLAY_LIBRARY wslay REQUIRED)
if(QD_AGENT)
    pkg_check_modules(SECCOMP REQUIRED IMPORTED_TARGET libseccomp)
    pkg_check_modules(ARCHIVE REQUIRED IMPORTED_TARGET libarchive)
    pkg_check_modules(NETLINK REQUIRED IMPORTED_TARGET libnl-route-3.0)
    pkg_check_modules(LDNS REQUIRED IMPORTED_TARGET ldns)
    pkg_check_modules(CONNTRACK REQUIRED IMPORTED_TARGET libnetfilter_conntrack)
    pkg_check_modules(FDISK REQUIRED IMPORTED_TARGET fdisk)
    pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
endif()

qd_precompiled_headers()

enable_testing()
qd_add_tree(shared)
if(QD_AGENT)
    qd_add_tree(agent)
endif()
qd_add_tree(console)
qd_add_tree(qml)
if(BUILD_TESTING)
    qd_add_tree(tests)
endif()
qd_add_tree(resources)
qd_check_layers()
qd_assign_precompiled_headers()
