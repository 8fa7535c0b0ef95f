# Command-line parsers for GNU-style options and Go-style flags.
qd_library(qd_options
    LINKS qd_base Qt6::Core)
