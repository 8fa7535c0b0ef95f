// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick

// Creates its item, such as a dialog, on the first get().
Loader {
    id: loader

    function get(): var {
        loader.active = true;
        return loader.item;
    }

    active: false
}
