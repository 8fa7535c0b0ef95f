# cmake -DTESTS=name=source,... -DOUTPUT=file -P merge_tests.cmake
# Writes one translation unit that holds each test, main() included, in a namespace of its own. All headers come first,
# so their include guards keep them out of those namespaces.
string(REPLACE "," ";" tests "${TESTS}")
set(headers "#include \"tests/support/test_registry.h\"")
set(bodies "")
foreach(test ${tests})
    string(REGEX MATCH "^([^=]+)=(.*)$" matched "${test}")
    set(name ${CMAKE_MATCH_1})
    set(source ${CMAKE_MATCH_2})
    file(STRINGS ${source} includes REGEX "^#include [<\"]")
    list(FILTER includes EXCLUDE REGEX "\\.moc\"")
    list(APPEND headers ${includes})
    string(APPEND bodies "\nnamespace ${name} {\n#include \"${source}\"\n"
        "const ::qd::test::Registration registration(\"${name}\", &main);\n}\n")
endforeach()
list(REMOVE_DUPLICATES headers)
list(JOIN headers "\n" headers)
file(WRITE ${OUTPUT} "${headers}\n${bodies}")
