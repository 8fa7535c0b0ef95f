// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The two dialogs of UpdateActions, which loads them on first use.
Item {
    id: dialogs

    required property UpdatesModel model
    property var question: ({})

    function edit(spec: var): void {
        form.begin(spec);
    }

    function confirm(spec: var): void {
        dialogs.question = spec;
        ask.begin(spec.subject ?? "");
    }

    UpdateForm {
        id: form

        model: dialogs.model
    }
    AskDialog {
        id: ask

        title: dialogs.question.title ?? ""
        text: dialogs.question.text ?? ""
        actText: dialogs.question.actText ?? ""
        danger: dialogs.question.danger ?? false
        onConfirmed: dialogs.question.act()
    }
}
