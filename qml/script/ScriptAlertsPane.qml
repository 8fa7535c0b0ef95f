// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Models

// The alerts that the enabled extensions' rules have fired, and the silences.
FocusScope {
    id: pane

    required property ConsoleSession session
    required property ExtensionStatus status
    readonly property bool unknown: pane.status.broken.length > 0 || pane.status.starting
                                    || Theme.stale
    // Unsilenced alerts, silenced alerts, and then the silences that cover no alert.
    readonly property var rows: pane.status.unsilenced.concat(
        pane.status.alerts.filter(alert => alert.silencedUntil > 0),
        pane.status.silences.active.filter(
            one => !pane.status.alerts.some(alert => pane.status.silences.covers(one, alert)))
        .map(one => Object.assign({
            "silencedUntil": one.until,
            "text": one.id === null ? qsTr("Silence for all alerts of this rule")
                                    : qsTr("Silence for %1").arg(one.subject)
        }, one)))

    signal extensionsWanted

    function toggleSilence(alert: var): void {
        if (alert?.silencedUntil > 0)
            pane.status.silences.remove(alert);
        else if (alert)
            silenceDialog.get().begin(alert);
    }
    function open(alert: var): void {
        if (alert?.kind)
            pane.session.showObject(alert.kind, alert.key, "");
    }

    OnDemand {
        id: silenceDialog

        sourceComponent: SilenceDialog {
            silences: pane.status.silences
        }
    }
    NoticeStrip {
        id: notice

        width: parent.width
        lines: pane.status.broken.map(item => qsTr("%1 may miss alerts. %2").arg(item.key)
                                      .arg(pane.status.problemOf(item)))
    }
    UiList {
        id: list

        anchors.top: notice.bottom
        anchors.bottom: parent.bottom
        width: parent.width
        focus: true
        activeFocusOnTab: true
        model: pane.rows.length
        Accessible.name: qsTr("Active alerts")
        Keys.onReturnPressed: pane.open(pane.rows[list.currentIndex])
        Keys.onSpacePressed: pane.toggleSilence(pane.rows[list.currentIndex])

        delegate: Rectangle {
            id: row

            required property int index
            readonly property var alert: pane.rows[row.index] ?? ({})
            readonly property bool isSilenced: row.alert.silencedUntil > 0

            width: list.width
            height: Theme.controlHeight + Theme.xs
            color: row.ListView.isCurrentItem && list.activeFocus
                   ? Theme.selected : pointer.containsMouse ? Theme.hover : "transparent"
            Accessible.role: Accessible.ListItem
            Accessible.name: qsTr("%1: %2").arg(title.text).arg(details.text)

            RowLayout {
                anchors.fill: parent
                anchors.leftMargin: Theme.lg
                anchors.rightMargin: Theme.lg
                spacing: Theme.md

                StateMark {
                    tone: !row.alert.severity ? Tone.Neutral
                          : row.alert.severity === "error" ? Tone.Bad : Tone.Warn
                }
                UiText {
                    id: title

                    Layout.preferredWidth: Math.min(180, row.width / 5)
                    text: row.alert.title ?? ""
                    font.weight: Font.Medium
                    Accessible.ignored: true
                }
                UiText {
                    id: details

                    Layout.fillWidth: true
                    text: Format.oneLine(row.alert.text ?? "")
                    Accessible.ignored: true
                }
                NoteText {
                    visible: row.isSilenced
                    text: qsTr("Silenced until %1").arg(Format.moment(row.alert.silencedUntil))
                }
                NoteText {
                    visible: !row.isSilenced || row.alert.stale === true
                    text: row.alert.stale ? qsTr("Last known state")
                                          : qsTr("Since %1").arg(Format.moment(row.alert.since))
                }
                UiButton {
                    objectName: "silence:" + row.index
                    text: row.isSilenced ? qsTr("End silence") : qsTr("Silence…")
                    onClicked: pane.toggleSilence(row.alert)
                }
            }
            MouseArea {
                id: pointer

                anchors.fill: parent
                z: -1
                hoverEnabled: true
                cursorShape: row.alert.kind ? Qt.PointingHandCursor : Qt.ArrowCursor
                onClicked: pane.open(row.alert)
            }
        }
    }
    StateView {
        anchors.fill: list
        visible: list.count === 0
        showsClusterState: false
        glyph: "bell"
        title: {
            if (pane.status.items.length > 0 && pane.unknown)
                return qsTr("The alert state is unknown");
            return pane.status.ruleCount > 0 ? qsTr("No active alerts") : qsTr("No alert rules");
        }
        text: pane.status.ruleCount > 0 ? qsTr("Alert rules: %1").arg(pane.status.ruleCount) : ""
        actionText: pane.status.ruleCount > 0 ? "" : qsTr("Show extensions")
        onAction: pane.extensionsWanted()
    }
}
