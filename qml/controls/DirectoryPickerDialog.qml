// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

// The dialog of a FilePicker that chooses a directory. Pass it to FilePicker.load().
FileBrowser {
    id: dialog

    allowed: true
    // FileBrowser's own handler has entered the typed directory, if any.
    onSubmitted: {
        if (dialog.visible && dialog.errorText === "") {
            dialog.close();
            dialog.picker.select(dialog.directory);
        }
    }
}
