// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/recorded_script.h"

#include <QtQml/qqmlregistration.h>

namespace qd::models {

class GuardedClient;
class ScriptDocuments;

/// Records the changes that the user makes in the console, and opens them as a new script.
class ScriptRecorder : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by ScriptConsole")
    Q_PROPERTY(bool recording READ isRecording NOTIFY changed)
    Q_PROPERTY(int count READ count NOTIFY changed)
public:
    ScriptRecorder(ScriptDocuments &documents, QObject *parent);

    /// Records from this client until it is destroyed.
    void watch(const GuardedClient &client);
    bool isRecording() const { return m_script.has_value(); }
    int count() const { return m_script ? m_script->count() : 0; }
    Q_INVOKABLE void start();
    Q_INVOKABLE void stop();

Q_SIGNALS:
    void changed();

private:
    ScriptDocuments &m_documents;
    std::optional<RecordedScript> m_script;
};

} // namespace qd::models
