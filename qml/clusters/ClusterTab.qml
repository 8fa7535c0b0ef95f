// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Controls.Basic
import Quarterdeck
import Quarterdeck.Models

// An open cluster in the switcher: its color, name and health.
AbstractButton {
    id: tab

    required property ConsoleSession session
    property bool menuOpen: false
    readonly property bool current: tab.session === Clusters.current
    readonly property color tint: Theme.clusterColor(tab.session.colorIndex)
    readonly property bool known: tab.session.link === ConsoleSession.Live
                                  && tab.session.nodes.phase === LiveTable.Ready
                                  && tab.session.units.phase === LiveTable.Ready
    readonly property bool unavailable: tab.session.link === ConsoleSession.Lost
                                        || tab.session.staleness.noQuorum
    readonly property var alerts: tab.extensions.unsilenced
    readonly property int alertErrors: tab.alerts.filter(alert => alert.severity === "error").length
    // Without the agent's health model, the tab counts what it can and is never green.
    readonly property int localErrors: !report.unsupported ? 0
        : tab.session.nodes.total - tab.session.nodes.readyCount + tab.session.units.failedCount
          + Math.max(0, pods.count) + tab.session.raft.alarms.length
    readonly property int problems: !tab.known || tab.session.staleness.stale
                                    ? 0 : report.errors + tab.localErrors + tab.alertErrors
    readonly property int warnings: report.warnings + tab.alerts.length - tab.alertErrors
    readonly property int tone: tab.unavailable || tab.problems > 0 ? Tone.Bad
                                : tab.session.kubernetesOnly ? Tone.Neutral
                                : !tab.known || tab.session.staleness.stale || report.loading
                                  ? Tone.Busy
                                : tab.warnings > 0 ? Tone.Warn
                                : report.unsupported || report.unchecked > 0 ? Tone.Neutral
                                : Tone.Good
    readonly property ExtensionStatus extensions: ExtensionStatus {
        extensions: tab.session.script.extensions
    }
    readonly property string health: {
        if (tab.session.link === ConsoleSession.Lost)
            return qsTr("Connection lost");
        if (tab.session.kubernetesOnly)
            return qsTr("Health is not checked");
        if (tab.session.staleness.noQuorum)
            return qsTr("Quorum lost");
        if (tab.tone === Tone.Busy)
            return qsTr("State unknown");
        if (tab.tone === Tone.Good)
            return qsTr("No problems found");
        if (tab.tone === Tone.Neutral)
            return qsTr("Some checks could not run");
        return qsTr("Errors: %1 · Warnings: %2").arg(tab.problems).arg(tab.warnings);
    }

    signal menuRequested

    implicitWidth: name.x + name.implicitWidth + trailer.width + Theme.sm + Theme.md + 1
    focusPolicy: Qt.TabFocus
    text: tab.session.recorded ? qsTr("%1 (recording)").arg(tab.session.profile)
                               : tab.session.profile
    Accessible.role: Accessible.PageTab
    Accessible.name: tab.text + ", " + tab.health
    Accessible.selected: tab.current
    onClicked: tab.current ? tab.menuRequested() : Clusters.current = tab.session
    Keys.onReturnPressed: tab.clicked()

    background: Rectangle {
        color: tab.current ? Qt.alpha(tab.tint, 0.16) : tab.hovered ? Theme.hover : "transparent"

        Rectangle {
            anchors.right: parent.right
            width: 1
            height: parent.height
            color: Theme.line
        }
        FocusRing {
            shown: tab.visualFocus
        }
    }

    HealthSummary {
        id: report

        session: tab.session
        active: true
    }
    FailingPods {
        id: pods

        session: tab.session
        active: report.unsupported
    }
    MouseArea {
        anchors.fill: parent
        acceptedButtons: Qt.RightButton
        onClicked: tab.menuRequested()
    }
    Rectangle {
        x: Theme.md
        anchors.verticalCenter: parent.verticalCenter
        width: 4
        height: 16
        radius: 2
        color: tab.tint
    }
    UiText {
        id: name

        x: Theme.xl
        anchors.verticalCenter: parent.verticalCenter
        width: trailer.x - x - Theme.sm
        text: tab.text
        maximumLineCount: 1
        color: tab.current ? Theme.text : Theme.textMuted
        font.weight: Font.DemiBold
        Accessible.ignored: true
    }
    Row {
        id: trailer

        anchors.right: parent.right
        anchors.rightMargin: Theme.md
        anchors.verticalCenter: parent.verticalCenter
        spacing: Theme.xs

        Icon {
            anchors.verticalCenter: parent.verticalCenter
            visible: tab.unavailable || tab.session.readOnly
            name: tab.unavailable ? "unlink" : tab.session.recorded ? "clock" : "lock"
            color: tab.unavailable ? Theme.bad : Theme.textMuted
        }
        StateMark {
            anchors.verticalCenter: parent.verticalCenter
            visible: !tab.unavailable
            tone: tab.tone
        }
        UiText {
            anchors.verticalCenter: parent.verticalCenter
            visible: tab.problems > 0
            text: tab.problems
            color: Theme.bad
            font.pixelSize: Theme.small
            font.weight: Font.DemiBold
            Accessible.ignored: true
        }
        Icon {
            anchors.verticalCenter: parent.verticalCenter
            visible: tab.current
            name: "down"
        }
    }
    Loader {
        anchors.fill: parent
        active: tab.hovered && !tab.pressed && !tab.menuOpen
        sourceComponent: UiToolTip {
            visible: true
            text: tab.session.clusterName + "  ·  " + tab.health
        }
    }
}
