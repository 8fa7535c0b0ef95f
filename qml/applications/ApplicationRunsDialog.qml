// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Items

// The last runs of an application's task, and the output of one.
FormDialog {
    id: dialog

    required property ApplicationActions actions
    property string key
    property string task
    // The items of the operation `runs`.
    property var runs: []
    // The number of the run that is shown; 0: the newest.
    property int chosen: 0
    readonly property StateWords words: StateWords {}
    readonly property Timer poll: Timer {
        interval: 2000
        onTriggered: dialog.load()
    }

    function begin(task: string, title: string): void {
        dialog.key = dialog.actions.key;
        dialog.task = task;
        dialog.title = title;
        dialog.runs = [];
        dialog.chosen = 0;
        dialog.text = qsTr("Loading…");
        dialog.open();
        dialog.load();
    }
    function load(): void {
        const request = {"name": dialog.key, "task": dialog.task};
        dialog.actions.requests.send("runs", request, (error, reply) => {
            if (!dialog.visible || request.name !== dialog.key || request.task !== dialog.task)
                return;
            dialog.errorText = error;
            dialog.runs = reply.items ?? dialog.runs;
            dialog.text = error || dialog.runs.length > 0 ? "" : qsTr("It has not run yet.");
            dialog.poll.start();
        });
    }

    width: 680
    actText: qsTr("Run now")
    closeText: qsTr("Close")
    allowed: dialog.actions.refusal === ""
    onSubmitted: {
        dialog.chosen = 0;
        dialog.actions.run("trigger", {"name": dialog.key, "task": dialog.task, "wait": false});
    }
    fields: [
        StepList {
            id: list

            width: dialog.availableWidth
            height: Math.min(216, steps.length * 54)
            selected: Math.max(0, dialog.runs.findIndex(run => run.number === dialog.chosen))
            steps: dialog.runs.map(run => ({
                "name": `#${run.number}  ${run.started && Format.moment(run.started)}`,
                "tone": dialog.words.tone(run.state),
                "note": run.message || dialog.words.text(run.state)
            }))
            onChosen: index => dialog.chosen = dialog.runs[index].number
        },
        SelectableText {
            width: dialog.availableWidth
            text: PlainText.visible(dialog.runs[list.selected]?.output ?? "")
            Accessible.role: Accessible.StaticText
            Accessible.name: text
        }
    ]
}
