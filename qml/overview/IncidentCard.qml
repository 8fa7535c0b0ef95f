// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// One incident: what has happened, since when, what it affects, and the choices, safest first.
Rectangle {
    id: card

    // A row of OverviewModel.problems or HealthSummary.incidents.
    required property var row
    required property ProblemFixes fixes
    property bool expanded: true
    readonly property var choices: card.row.choices ?? []
    // -1 if every choice loses data.
    readonly property int safest: Array.from(card.choices).findIndex(choice => !choice.losesData)
    readonly property bool showsChoices: card.expanded && card.choices.length > 0
    readonly property string since: card.timeText(card.row.since || 0)
    readonly property string until: card.timeText(card.row.until || 0)

    signal expansionWanted

    function timeText(time: var): string {
        const date = new Date(time);
        const isToday = date.toDateString() === new Date().toDateString();
        return time ? Qt.formatDateTime(date, isToday ? "HH:mm" : "MM-dd HH:mm") : "";
    }
    function open(): void {
        if (card.row.kind)
            card.fixes.session.showObject(card.row.kind, card.row.key, card.row.node);
    }

    height: body.height + Theme.md * 2
    radius: Theme.radius
    color: Theme.surface
    border.color: Theme.line
    activeFocusOnTab: true
    Accessible.role: Accessible.Link
    Accessible.name: Array.of(title.text, cause.text, scope.text).filter(text => text).join(", ")
    Accessible.onPressAction: card.open()
    Keys.onReturnPressed: card.open()
    Keys.onEnterPressed: card.open()
    Keys.onSpacePressed: {
        if (fix.visible)
            fix.clicked();
        else
            card.nextItemInFocusChain().forceActiveFocus(Qt.TabFocusReason);
    }

    StateMark {
        x: Theme.lg
        y: Theme.md + 10 - height / 2
        tone: card.row.tone
    }
    Column {
        id: body

        x: Theme.lg + 20
        y: Theme.md
        width: parent.width - x - Theme.lg
        spacing: Theme.xs

        UiText {
            id: title

            width: parent.width - (fix.visible ? fix.width + Theme.md : 0)
            wrapMode: Text.Wrap
            text: Format.oneLine(card.row.title)
            color: pointer.hovered && card.row.kind ? Theme.accent : Theme.text
            font.pixelSize: Theme.heading
            font.weight: Font.DemiBold
            Accessible.ignored: true

            HoverHandler { id: pointer }
            TapHandler { onTapped: card.open() }
        }
        UiText {
            id: cause

            width: title.width
            visible: text !== ""
            wrapMode: Text.Wrap
            maximumLineCount: card.expanded || card.choices.length === 0 ? 8 : 1
            text: Format.oneLine(card.row.detail ?? "")
            Accessible.ignored: true
        }
        NoteText {
            id: scope

            width: title.width
            visible: text !== ""
            wrapMode: Text.Wrap
            text: [card.since && qsTr("Since %1").arg(card.since),
                   card.until && qsTr("Planned until %1").arg(card.until),
                   card.row.affects && qsTr("Affects %1").arg(card.row.affects),
                   card.row.aside, card.row.remedy].filter(text => text).join(" · ")
            Accessible.ignored: true
        }
        Repeater {
            model: card.showsChoices ? card.choices.length : 0

            Row {
                id: option

                required property int index
                readonly property var choice: card.choices[option.index] ?? ({})

                topPadding: option.index === 0 ? Theme.sm : 2
                spacing: Theme.md

                UiButton {
                    id: act

                    objectName: "incident." + option.choice.action
                    width: Math.max(Theme.body * 12, implicitWidth)
                    visible: !!option.choice.kind
                    primary: option.index === card.safest
                    danger: !!option.choice.losesData
                    text: option.choice.label ?? ""
                    Accessible.description: effect.text
                    onClicked: card.fixes.choose(card.row, option.choice)
                }
                // What the console cannot do has no button.
                UiText {
                    width: act.width
                    height: act.height
                    visible: !option.choice.kind
                    leftPadding: Theme.md
                    text: act.text
                    color: act.primary ? Theme.accent : Theme.text
                    font.weight: Font.DemiBold

                    Rectangle {
                        anchors.fill: parent
                        z: -1
                        visible: act.primary
                        radius: Theme.radius
                        color: Theme.selected
                    }
                }
                UiText {
                    id: effect

                    width: body.width - act.width - option.spacing
                    topPadding: 6
                    wrapMode: Text.Wrap
                    text: option.choice.effect ?? ""
                    color: option.choice.losesData ? Theme.warn : Theme.textMuted
                }
            }
        }
    }
    UiButton {
        id: fix

        readonly property bool expands: !card.expanded && card.choices.length > 0

        objectName: "overview.fix." + (card.row.rule ?? "")
        x: parent.width - width - Theme.lg
        y: Math.min(Theme.md, (parent.height - height) / 2)
        visible: !card.showsChoices
        text: fix.expands ? qsTr("Show choices") : card.fixes.entryOf(card.row)[0]
        onClicked: fix.expands ? card.expansionWanted() : card.fixes.apply(card.row)
    }
    FocusRing {
        shown: card.activeFocus
        anchors.margins: 0
    }
}
