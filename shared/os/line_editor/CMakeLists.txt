qd_library(qd_line_editor LINKS qd_os ${READLINE_LINK_LIBRARIES})
