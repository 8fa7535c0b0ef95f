qd_test(tst_image_rules AREA containers SOURCES tst_image_rules.cpp LINKS qd_images)
