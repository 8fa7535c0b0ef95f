// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/terminal/ssh_prompts.h"

namespace qd::terminal {

ssh::Prompter SshPrompts::prompter()
{
    return [self = QPointer(this)](
               const ssh::Prompt &prompt, QObject *context, const ssh::PromptDone &done) {
        if (self)
            self->enqueue({prompt, context, done});
    };
}

void SshPrompts::enqueue(const Request &request)
{
    m_queue.append(request);
    connect(request.context, &QObject::destroyed, this, [this] {
        if (m_queue.removeIf([](const Request &each) { return each.context.isNull(); }) > 0)
            Q_EMIT changed();
    });
    Q_EMIT changed();
}

void SshPrompts::respond(const QString &response)
{
    const ssh::Prompt answered = current();
    for (const Request &request : std::exchange(m_queue, {})) {
        if (request.prompt != answered)
            m_queue.append(request);
        else if (request.context)
            QMetaObject::invokeMethod(
                request.context, [done = request.done, response] { done(response); },
                Qt::QueuedConnection);
    }
    Q_EMIT changed();
}

} // namespace qd::terminal
