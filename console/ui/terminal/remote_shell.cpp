// SPDX-License-Identifier: GPL-3.0-or-later
#include "remote_shell.h"

namespace qd::terminal {

RemoteShell::RemoteShell(ssh::Target target, QString name)
    : ShellTab(std::move(name))
    , m_target(std::move(target))
{
    connect(this, &RemoteShell::input, this, [this](const QByteArray &bytes) {
        if (m_channel)
            m_channel->write(bytes);
    });
    connect(this, &RemoteShell::resized, this, [this] {
        if (m_channel && phase() == Open)
            m_channel->resize({columns(), rows()});
    });
}

RemoteShell::~RemoteShell() = default;

QString RemoteShell::place() const
{
    return m_target.user + u'@' + ssh::hostText(m_target.host, m_target.port);
}

void RemoteShell::open()
{
    m_channel.reset();
    m_connection = std::make_unique<ssh::Connection>(m_target);
    setPhase(Connecting);
    using ssh::Connection;
    connect(m_connection.get(), &Connection::ready, this, &RemoteShell::begin);
    connect(m_connection.get(), &Connection::ended, this, [this](const Error &error) {
        end(sentenceOf(error));
    });
    connect(m_connection.get(), &Connection::hostKeyShown, this, [this](const ssh::HostKey &key) {
        m_key = key;
        setPhase(key.standing == ssh::HostKey::Standing::New ? Asking : phase(), trouble());
    });
    // A program that was cut off has given nothing back.
    resetModes();
    m_connection->open();
}

void RemoteShell::trust()
{
    if (phase() != Asking)
        return;
    // Where it cannot be written down, the question comes again next time.
    setPhase(Connecting);
    (void)m_connection->trust();
}

void RemoteShell::refuse()
{
    if (phase() == Asking)
        end(tr("The host key of %1 was not trusted.").arg(m_key.host));
}

void RemoteShell::begin()
{
    const Size size = screen().size();
    m_channel =
        m_connection->run({}, {QStringLiteral("xterm-256color"), {size.columns, size.rows}, false});
    connect(m_channel.get(), &ssh::Channel::received, this, &RemoteShell::showOutput);
    connect(m_channel.get(), &ssh::Channel::ended, this, [this](int status, const Error &trouble) {
        end(trouble.code.isEmpty() ? exitMessage(status) : sentenceOf(trouble));
    });
    setPhase(Open);
}

void RemoteShell::end(const QString &why)
{
    if (phase() == Ended)
        return; // the connection ends with its last shell
    setPhase(Ended, why);
    // Later: this may be a call of theirs.
    const auto letGo = [this] {
        if (phase() != Ended)
            return;
        m_channel.reset();
        m_connection.reset();
    };
    QMetaObject::invokeMethod(this, letGo, Qt::QueuedConnection);
}

QString RemoteShell::sentenceOf(const Error &error) const
{
    if (error.code == ssh::codeHostKey)
        return ssh::changedWarning(m_key, m_target.knownHosts).section(u'\n', 3);
    const bool hasKeys = !m_target.keyFile.isEmpty() || qEnvironmentVariableIsSet("SSH_AUTH_SOCK");
    if (error.code != code::denied)
        return error.text();
    return hasKeys ? tr("Authentication failed: %1 rejected all of your keys.").arg(place())
                   : tr("No SSH key is available. Start ssh-agent or choose a key file.");
}

} // namespace qd::terminal
