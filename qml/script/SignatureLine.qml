// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The call around the cursor, with the current parameter emphasised and the documentation after it.
Item {
    id: line

    // See ScriptCompleter.signature().
    property var signature: null
    // Shown outside a call.
    property string hint
    readonly property var member: line.signature?.member ?? null
    readonly property var parameters: line.member?.parameters ?? []
    readonly property int current: Math.min(line.signature?.argument ?? 0,
                                            line.parameters.length - 1)

    function names(list: var): var {
        return list.map(parameter => parameter.split(":")[0]);
    }

    height: 24
    clip: true
    Accessible.role: Accessible.StaticText
    Accessible.name: line.member ? before.text + active.text + after.text + " " + line.member.doc
                                 : line.hint

    Row {
        id: call

        x: Theme.md
        anchors.verticalCenter: parent.verticalCenter
        visible: line.member !== null

        UiText {
            id: before

            mono: true
            text: (line.member?.name ?? "") + "("
                  + line.names(line.parameters.slice(0, Math.max(0, line.current)))
                      .map(name => name + ", ").join("")
            Accessible.ignored: true
        }
        UiText {
            id: active

            width: Math.min(implicitWidth, line.width / 2)
            mono: true
            color: Theme.accent
            text: line.parameters[line.current] ?? ""
            Accessible.ignored: true
        }
        UiText {
            id: after

            mono: true
            text: line.names(line.parameters.slice(line.current + 1))
                      .map(name => ", " + name).join("") + ")"
            Accessible.ignored: true
        }
    }
    NoteText {
        x: Theme.md + (call.visible ? call.width + Theme.md : 0)
        width: parent.width - x - Theme.md
        height: parent.height
        text: line.member?.doc ?? line.hint
        Accessible.ignored: true
    }
}
