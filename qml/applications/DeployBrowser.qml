// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Layouts
import Quarterdeck
import Quarterdeck.Items
import Quarterdeck.Models

// Searches the templates of a catalogue, or the charts of the user's Helm repositories.
ColumnLayout {
    id: browser

    required property DeploySources sources
    required property bool isHelm
    readonly property var entries: Array.from(isHelm ? sources.charts : sources.templates)
    readonly property var matches: {
        const words = search.text.toLowerCase().split(" ");
        const has = text => words.every(word => text.toLowerCase().includes(word));
        return browser.entries.filter(each => has(each.name)).concat(browser.entries.filter(
            each => !has(each.name) && has([each.name, each.detail, each.note].join(" "))));
    }

    signal chosen(string id)

    function begin(): void {
        search.clear();
        place.value = browser.isHelm ? "" : Preferences.value("deploy/catalogue", "");
        place.edit();
        if (browser.isHelm)
            browser.sources.listCharts([]);
        else if (place.value)
            browser.load();
    }
    function load(): void {
        const location = place.value.trim();
        if (browser.isHelm)
            return sources.listCharts(["add", "--", alias.value || alias.fallback, location]);
        Preferences.setValue("deploy/catalogue", /\/\/[^\/]*@/.test(location) ? "" : location);
        browser.sources.loadCatalogue(location);
    }

    spacing: Theme.md
    onEntriesChanged: visible && browser.entries.length > 0 && search.forceActiveFocus()

    RowLayout {
        DeployField {
            id: place

            objectName: "deploy.location"
            Layout.fillWidth: true
            Layout.preferredWidth: 100
            label: browser.isHelm ? qsTr("URL of a repository to add")
                                  : qsTr("File or URL of a catalogue in Portainer's format")
            onEdited: text => place.value = text
            onAccepted: browser.load()
        }
        DeployField {
            id: alias

            objectName: "deploy.repository"
            Layout.preferredWidth: 150
            visible: browser.isHelm
            label: qsTr("Its name")
            fallback: /\/\/(?:.*@)?(?:charts\.|helm\.|www\.)?([\w-]+)/.exec(place.value)?.[1] ?? ""
            onEdited: text => alias.value = text.trim()
            onAccepted: browser.load()
        }
        UiButton {
            objectName: "deploy.load"
            Layout.alignment: Qt.AlignBottom
            enabled: place.value !== ""
            text: browser.isHelm ? qsTr("Add") : qsTr("Load catalogue")
            onClicked: browser.load()
        }
        UiButton {
            Layout.alignment: Qt.AlignBottom
            text: browser.isHelm ? qsTr("Update repositories") : qsTr("Browse…")
            onClicked: browser.isHelm ? browser.sources.listCharts(["update"]) : picker.open()

            FilePicker {
                id: picker

                onChosen: url => {
                    place.value = LocalFiles.path(url);
                    browser.load();
                }
            }
        }
    }
    UiField {
        id: search

        objectName: "deploy.search"
        Layout.fillWidth: true
        label: qsTr("Search")
        placeholderText: label
        onAccepted: browser.matches.length > 0 && browser.chosen(browser.matches[0].id)
    }
    StepList {
        Layout.fillWidth: true
        Layout.fillHeight: true
        steps: browser.matches
        onChosen: index => browser.chosen(browser.matches[index].id)

        NoteText {
            anchors.centerIn: parent
            visible: browser.matches.length === 0 && !browser.sources.busy
            text: browser.entries.length > 0 ? qsTr("No matches")
                  : browser.isHelm ? qsTr("Add a repository to search its charts.")
                  : qsTr("Load a catalogue that you trust. None is built in.")
        }
    }
}
