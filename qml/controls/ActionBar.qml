// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck

// The actions on an object: buttons for the first three that apply, and a menu for the others.
// What is dangerous is always in the menu.
Flow {
    id: bar

    property list<Verb> verbs
    readonly property var offered: Array.from(bar.verbs).filter(verb => verb?.applies)
    // False gives each a button.
    property bool folds: true
    // Of the menu's button, which otherwise has only its icon.
    property string menuText: bar.buttons.length === 0 ? qsTr("Actions") : ""
    // See unfoldFor().
    property bool showsAll: false
    readonly property var buttons: bar.showsAll || !bar.folds
        ? bar.offered : bar.offered.filter(verb => !verb.danger).slice(0, 3)
    readonly property var others: bar.offered.filter(verb => !bar.buttons.includes(verb))
    readonly property string itemNames: bar.others.map(verb => verb.objectName).join()
    readonly property real unwrappedWidth: Array.from(bar.children).reduce(
        (sum, child) => sum + (child.visible && child.width > 0 ? child.width + bar.spacing : 0),
        1 - bar.spacing)

    // Called when a --drive file does not find `text`.
    function unfoldFor(text: string): void {
        const label = text.replace(/^button:? | \[disabled\]$/g, "");
        bar.showsAll = bar.showsAll || bar.others.some(verb => text === "#" + verb.objectName
            || verb.text.startsWith(label));
    }

    objectName: "actionBar"
    spacing: Theme.sm
    // Otherwise its items would change under the pointer.
    onItemNamesChanged: (menu.item as UiMenu)?.close()

    // Indexed, so that an update keeps the focus. A button loses it when Start becomes Stop.
    Repeater {
        model: bar.buttons.length

        UiButton {
            required property int index
            readonly property Verb verb: bar.buttons[index] ?? null

            objectName: verb?.objectName ?? ""
            text: verb?.text ?? ""
            hint: verb?.hint ?? ""
            refusal: verb?.refusal ?? ""
            primary: verb?.primary ?? false
            danger: verb?.danger ?? false
            enabled: verb?.enabled ?? false
            onVerbChanged: focus = false
            onClicked: verb.triggered()
        }
    }
    UiButton {
        id: more

        objectName: "moreActions"
        visible: bar.others.length > 0
        glyph: "more"
        text: bar.menuText
        hint: qsTr("More actions")
        onClicked: menu.get().popup(more, 0, more.height + Theme.xs)

        OnDemand {
            id: menu

            sourceComponent: UiMenu {
                Repeater {
                    model: bar.others.length

                    UiMenuItem {
                        required property int index
                        readonly property Verb verb: bar.others[index] ?? null

                        objectName: verb?.objectName ?? ""
                        text: verb?.text ?? ""
                        keys: verb?.shortcut ?? ""
                        danger: verb?.danger ?? false
                        enabled: !!verb?.enabled && verb.refusal === ""
                        Accessible.description: verb?.refusal ?? ""
                        // The menu first returns the focus, which a dialog then takes.
                        onTriggered: Qt.callLater(verb.triggered)
                    }
                }
            }
        }
    }
}
