// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The clusters that this console knows.
FocusScope {
    id: profiles

    required property ConsoleSession session

    signal pairWanted

    implicitHeight: column.implicitHeight

    Column {
        id: column

        width: parent.width
        spacing: Theme.sm

        UiText {
            text: qsTr("Choose a cluster")
            color: Theme.textMuted
        }
        ListView {
            id: list

            objectName: "profileList"
            width: parent.width
            height: Math.min(Window.height < 760 ? 4 : 6, count) * 58
            focus: true
            clip: true
            model: profiles.session.profiles
            spacing: Theme.xs
            Accessible.role: Accessible.List
            Accessible.name: qsTr("Clusters")
            Keys.onReturnPressed: (currentItem as ProfileRow).open()

            delegate: ProfileRow {
                width: list.width
                current: ListView.isCurrentItem && list.activeFocus
                session: Array.from(Clusters.sessions).find(
                             open => !open.recorded && open.profile === modelData.name) ?? null
                onOpened: name => Clusters.open(name)
                onForgotten: name => forget.ask(name)
            }
        }
        ErrorText {
            visible: profiles.session.trouble !== ""
            text: profiles.session.trouble
            maximumLineCount: 8
        }
        UiButton {
            objectName: "pairAnother"
            glyph: "plus"
            text: qsTr("Pair with another cluster")
            onClicked: profiles.pairWanted()
        }
    }
    ConfirmDialog {
        id: forget

        title: qsTr("Remove this profile?")
        text: qsTr("Its key is deleted from this computer. To connect again, you need a new token.")
        actText: qsTr("Remove")
        onConfirmed: name => profiles.session.forget(name)
    }
}
