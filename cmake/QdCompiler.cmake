# Language level, warnings, sanitizers, and the faster tools where the machine has them.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_AUTOMOC ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_CXX_FLAGS_DEBUG "-Og -g1")
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1")

option(QD_WERROR "Treat warnings as errors" OFF)
option(QD_UNITY "Compile several sources as one translation unit" ON)
set(QD_UNITY_BATCH 16 CACHE STRING "Sources per translation unit")
set(QD_SANITIZE "" CACHE STRING "Sanitizers, as the value of -fsanitize=")

find_program(QD_CCACHE ccache)
if(QD_CCACHE)
    set(CMAKE_CXX_COMPILER_LAUNCHER
        ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
        CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 ${QD_CCACHE})
endif()

find_program(QD_MOLD mold)
if(QD_MOLD)
    add_link_options(-fuse-ld=mold)
endif()

add_compile_options(-Wall -Wextra -Wpedantic -Wno-missing-field-initializers -fpch-preprocess
    -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
if(QD_WERROR)
    # Newer Qt versions deprecate calls for which Qt 6.4 has no replacement.
    add_compile_options(-Werror -Wno-error=deprecated-declarations)
    # When optimizing, GCC 12 reports that moving a successful Result<void> reads its unset error.
    add_compile_options($<$<AND:$<CONFIG:Release>,$<CXX_COMPILER_ID:GNU>>:-Wno-error=maybe-uninitialized>)
endif()
if(QD_UNITY)
    # GCC takes the sources of a unity batch for headers.
    add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endif()
add_compile_definitions(QT_NO_KEYWORDS QT_NO_CAST_TO_ASCII QT_NO_FOREACH QT_NO_URL_CAST_FROM_STRING
                        QD_VERSION="${PROJECT_VERSION}" BOOST_ALLOW_DEPRECATED_HEADERS)

if(QD_SANITIZE)
    add_compile_options(-fsanitize=${QD_SANITIZE} -fno-omit-frame-pointer)
    add_link_options(-fsanitize=${QD_SANITIZE})
    # GCC 12 reports false positives of these under the sanitizers.
    add_compile_options(-Wno-maybe-uninitialized -Wno-stringop-overflow)
endif()
