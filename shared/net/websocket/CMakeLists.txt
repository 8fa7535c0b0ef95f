qd_library(qd_websocket LINKS qd_base Qt6::Core ${WSLAY_LIBRARY})
