# Conformance tests run real agents. Each .cmake file declares the tests of the scripts beside it.
file(GLOB_RECURSE files CONFIGURE_DEPENDS *.cmake)
foreach(file ${files})
    include(${file})
endforeach()
