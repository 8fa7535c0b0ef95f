// SPDX-License-Identifier: GPL-3.0-or-later
#include "script_recorder.h"

#include "console/models/common/guarded_client.h"
#include "script_documents.h"

namespace qd::models {

ScriptRecorder::ScriptRecorder(ScriptDocuments &documents, QObject *parent)
    : QObject(parent)
    , m_documents(documents)
{
}

void ScriptRecorder::watch(const GuardedClient &client)
{
    const auto recordWith = [this]<class... Values>(void (RecordedScript::*add)(Values...)) {
        return [this, add](Values... values) {
            if (!m_script)
                return;
            (*m_script.*add)(values...);
            Q_EMIT changed();
        };
    };
    connect(&client, &GuardedClient::changeMade, this, recordWith(&RecordedScript::addCall));
    connect(&client, &GuardedClient::changeOpened, this, recordWith(&RecordedScript::addStream));
    connect(&client, &GuardedClient::kubeChangeMade, this, recordWith(&RecordedScript::addKube));
}

void ScriptRecorder::start()
{
    m_script.emplace();
    Q_EMIT changed();
}

void ScriptRecorder::stop()
{
    if (const auto script = std::exchange(m_script, std::nullopt); script && script->count() > 0) {
        m_documents.create();
        m_documents.setText(script->text());
    }
    Q_EMIT changed();
}

} // namespace qd::models
