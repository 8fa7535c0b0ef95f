qd_test(tst_raft SOURCES tst_raft.cpp LINKS qd_raft)
qd_test(tst_reconfiguration ALONE SOURCES tst_reconfiguration.cpp LINKS qd_raft)
qd_test(tst_raft_stories SOURCES tst_stories.cpp story_player.cpp story_player.h story_text.cpp story_text.h LINKS qd_raft)
add_compile_definitions(QD_STORIES="${CMAKE_CURRENT_SOURCE_DIR}/stories")
