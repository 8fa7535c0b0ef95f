# Language level, warnings, sanitizers, and the faster tools where the machine has them.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_AUTOMOC ON)
set(CMAKE_AUTOMOC_COMPILER_PREDEFINES OFF)
set(CMAKE_AUTOGEN_ORIGIN_DEPENDS OFF) # moc reads no generated header, so it need not wait for other libraries
# moc would otherwise parse the standard library for each header.
list(FILTER CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES EXCLUDE REGEX "/c\\+\\+(/|$)")
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g0")
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1")

option(QD_WERROR "Treat warnings as errors" OFF)
option(QD_UNITY "Compile several sources as one translation unit" ON)
include(CMakeDependentOption)
cmake_dependent_option(QD_UNITY_BUNDLES "Let libraries share large translation units" ON
    "LINUX;CMAKE_CXX_COMPILER_ID STREQUAL Clang" OFF)
set(QD_UNITY_BATCH 16) # sources per translation unit
if(QD_UNITY_BUNDLES)
    set(QD_UNITY_BATCH 80)
endif()
set(QD_SANITIZE "" CACHE STRING "Sanitizers, as the value of -fsanitize=")

find_program(QD_CCACHE ccache)
if(QD_CCACHE)
    # Depend mode saves a run of the preprocessor. Clones share no results: a precompiled header holds absolute paths.
    set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_DEPEND=1
        CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${QD_CCACHE})
endif()

find_program(QD_MOLD mold)
find_program(QD_LLD ld.lld-19)
if(QD_LLD AND CMAKE_BUILD_TYPE STREQUAL "Debug" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT CMAKE_CROSSCOMPILING)
    # Unoptimized objects have many duplicate sections. For those, it needs about half the CPU time of mold 1.10.
    add_link_options(-fuse-ld=lld --ld-path=${QD_LLD})
elseif(QD_MOLD)
    add_link_options(-fuse-ld=mold "$<$<CONFIG:Release>:LINKER:--gc-sections,--icf=safe>")
endif()

add_compile_options(-Wall -Wextra -Wpedantic -Wno-missing-field-initializers -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
# Qt 6.4 lacks the replacements for what newer versions deprecate, and libstdc++ 12 uses its own deprecated functions.
add_compile_options(-Wno-deprecated-declarations)
if(QD_WERROR)
    add_compile_options(-Werror)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # GCC takes the sources of a unity batch for headers. When optimizing, GCC 12 reports that moving a successful
    # Result<void> reads its unset error.
    add_compile_options(-fpch-preprocess -Wno-subobject-linkage -Wno-maybe-uninitialized)
else()
    add_compile_options("SHELL:-Xclang -fno-pch-timestamp") # for ccache
    add_compile_options(-Wno-overloaded-virtual) # models have a span() and a submit() unrelated to Qt's
endif()
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
    # As on x86-64, so that the members of a mixed cluster compute the same results from the same log.
    add_compile_options(-fsigned-char -ffp-contract=off)
endif()
add_compile_definitions(QT_NO_KEYWORDS QT_NO_CAST_TO_ASCII QT_NO_FOREACH QT_NO_URL_CAST_FROM_STRING
                        QD_VERSION="${PROJECT_VERSION}" BOOST_ALLOW_DEPRECATED_HEADERS)

# Debian's hardening flags, and bounds checks in the standard containers.
if(CMAKE_BUILD_TYPE MATCHES "Rel")
    add_compile_options(-fstack-protector-strong $<$<PLATFORM_ID:Linux>:-fstack-clash-protection>
        -Werror=format-security)
    if(NOT QD_SANITIZE AND NOT CMAKE_CXX_FLAGS MATCHES "_FORTIFY_SOURCE")
        add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
        # It marks system calls' results as required, and GCC does not accept a cast to void for those.
        add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-error=unused-result>)
    endif()
    if(LINUX)
        add_link_options(LINKER:-z,relro,-z,now)
    endif()
elseif(LINUX AND NOT QD_SANITIZE) # ./qd package --quick puts the debug build on real machines
    add_compile_options(-fstack-protector-strong)
    add_link_options(LINKER:-z,relro,-z,now)
endif()
if(CMAKE_BUILD_TYPE MATCHES "Rel" OR QD_SANITIZE)
    add_compile_definitions(_GLIBCXX_ASSERTIONS)
endif()

if(QD_SANITIZE)
    add_compile_options(-fsanitize=${QD_SANITIZE} -fno-omit-frame-pointer -g1)
    add_link_options(-fsanitize=${QD_SANITIZE})
    add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-stringop-overflow>) # false positives of GCC 12
    # Instrumented code is almost three times as large, and each test program links much that it never calls.
    add_compile_options(-ffunction-sections)
    add_link_options(LINKER:--gc-sections,--compress-debug-sections=zlib)
endif()
if(LINUX)
    set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> rcsT <TARGET> <OBJECTS>") # thin: no second copy of the objects
    set(CMAKE_CXX_ARCHIVE_FINISH "")
endif()
