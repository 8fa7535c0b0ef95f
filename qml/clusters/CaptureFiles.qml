// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick

// Loads CapturePicker on first use, because file dialogs slow down the start.
Loader {
    id: loader

    function choose(save: bool): void {
        loader.source = Qt.resolvedUrl("CapturePicker.qml");
        const picker = loader.children[0];
        picker.choose(save);
    }
}
