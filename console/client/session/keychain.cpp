// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/session/keychain.h"

#include <QDBusConnection>
#include <QDBusMessage>
#include <QDBusObjectPath>
#include <QDBusPendingCallWatcher>
#include <QDBusVariant>
#include <QFileInfo>
#include <QTimer>
#include <qt6keychain/keychain.h>

namespace qd::session::keychain {
namespace {

constexpr int kProbeTimeoutMs = 5'000;
constexpr int kJobTimeoutMs = 10'000;
constexpr int kUnlockTimeoutMs = 60'000; // for the user to type a password
const QString kService = QStringLiteral("Quarterdeck");

tl::unexpected<Error> unavailable(const QString &why)
{
    return fail(codeUnavailable, QStringLiteral("no keychain is available (%1)").arg(why));
}

tl::unexpected<Error> locked()
{
    return fail(codeLocked, QStringLiteral("the keychain is locked"));
}

Result<void> checkEnvironment()
{
    if (qgetenv("QD_KEYCHAIN") == "off")
        return unavailable("QD_KEYCHAIN is off");
    if (sessionBusAddress().isEmpty())
        return unavailable("there is no D-Bus session");
    if (!qEnvironmentVariableIsEmpty("QT_NO_GLIB")) // libsecret needs GLib's event loop
        return unavailable("QT_NO_GLIB is set");
    return {};
}

void callSecretService(
    const QString &path, const QString &interface, const QString &method,
    const QVariantList &arguments, QObject *context,
    const std::function<void(const Result<QVariant> &)> &done)
{
    auto call = QDBusMessage::createMethodCall("org.freedesktop.secrets", path, interface, method);
    call.setArguments(arguments);
    const QDBusConnection bus = QDBusConnection::connectToBus(sessionBusAddress(), kService);
    if (!bus.isConnected()) {
        QMetaObject::invokeMethod(
            context, [done] { done(unavailable("cannot connect to the D-Bus session")); },
            Qt::QueuedConnection);
        return;
    }
    auto *const watcher =
        new QDBusPendingCallWatcher(bus.asyncCall(call, kProbeTimeoutMs), context);
    QObject::connect(watcher, &QDBusPendingCallWatcher::finished, context, [watcher, done] {
        watcher->deleteLater();
        const QDBusError error = watcher->error();
        if (!error.isValid())
            done(watcher->reply().arguments().value(0));
        else if (error.type() == QDBusError::NoReply)
            done(unavailable("the Secret Service does not respond"));
        else if (error.type() == QDBusError::ServiceUnknown)
            done(unavailable("the D-Bus session has no Secret Service"));
        else
            done(unavailable(error.message()));
    });
}

/// Checks that there is an unlocked default keyring. QtKeychain cannot: it reports a locked keyring
/// as a missing entry, and opens a dialog to create a missing one.
void probe(QObject *context, const Done &done)
{
    if (const auto usable = checkEnvironment(); !usable) {
        QMetaObject::invokeMethod(
            context, [done, usable] { done(usable); }, Qt::QueuedConnection);
        return;
    }
    const auto checkLock = [done](const Result<QVariant> &isLocked) {
        if (!isLocked)
            return done(fail(isLocked.error()));
        done(isLocked->value<QDBusVariant>().variant().toBool() ? locked() : Result<void>());
    };
    const auto checkKeyring = [context, done, checkLock](const Result<QVariant> &alias) {
        if (!alias)
            return done(fail(alias.error()));
        const QString path = alias->value<QDBusObjectPath>().path();
        // The session keyring is lost at logout.
        if (path.size() <= 1 || path.endsWith(QLatin1String("/collection/session")))
            return done(unavailable("there is no default keyring"));
        callSecretService(
            path, "org.freedesktop.DBus.Properties", "Get",
            {"org.freedesktop.Secret.Collection", "Locked"}, context, checkLock);
    };
    callSecretService(
        "/org/freedesktop/secrets", "org.freedesktop.Secret.Service", "ReadAlias", {"default"},
        context, checkKeyring);
}

/// The job deletes itself. It must outlive a timeout, because libsecret cannot cancel it.
void runJob(
    QKeychain::Job *job, const QString &entry, int timeoutMs, QObject *context, const Read &done)
{
    auto *const deadline = new QTimer(context);
    const auto finish = [deadline, done](const Result<QByteArray> &result) {
        if (!deadline->isActive())
            return;
        deadline->stop();
        deadline->deleteLater();
        QMetaObject::invokeMethod(
            deadline->parent(), [done, result] { done(result); }, Qt::QueuedConnection);
    };
    QObject::connect(deadline, &QTimer::timeout, deadline, [finish] {
        finish(unavailable("the Secret Service does not respond"));
    });
    QObject::connect(job, &QKeychain::Job::finished, deadline, [job, finish] {
        const auto *const reader = qobject_cast<QKeychain::ReadPasswordJob *>(job);
        if (job->error() == QKeychain::NoError)
            finish(reader ? reader->textData().toUtf8() : QByteArray());
        else if (job->error() == QKeychain::EntryNotFound)
            finish(fail(code::notFound, "the keychain has no such entry"));
        else
            finish(fail(code::io, "the keychain reports: " + job->errorString()));
    });
    deadline->start(timeoutMs);
    job->setKey(entry);
    job->start();
}

bool hasDisplay()
{
    return !qEnvironmentVariableIsEmpty("DISPLAY") ||
           !qEnvironmentVariableIsEmpty("WAYLAND_DISPLAY");
}

} // namespace

QString sessionBusAddress()
{
    const QString runtime = qEnvironmentVariable("XDG_RUNTIME_DIR");
    const QString socket = runtime + QLatin1String("/bus");
    const bool hasSocket = !runtime.isEmpty() && QFileInfo::exists(socket);
    return qEnvironmentVariable(
        "DBUS_SESSION_BUS_ADDRESS", hasSocket ? "unix:path=" + socket : QString());
}

bool mayExist()
{
    return checkEnvironment().has_value();
}

void read(const QString &entry, QObject *context, const Read &done)
{
    const auto explainFailure = [context, done](const Result<QByteArray> &secret) {
        if (secret)
            return done(secret);
        probe(context, [done, secret](const Result<void> &usable) {
            done(usable ? secret : fail(usable.error()));
        });
    };
    probe(context, [=](const Result<void> &usable) {
        if (!usable && (usable.error().code != codeLocked || !hasDisplay()))
            return done(fail(usable.error()));
        const int timeoutMs = usable ? kJobTimeoutMs : kUnlockTimeoutMs;
        runJob(new QKeychain::ReadPasswordJob(kService), entry, timeoutMs, context, explainFailure);
    });
}

void write(const QString &entry, const QByteArray &secret, QObject *context, const Done &done)
{
    const auto compare = [secret, done](const Result<QByteArray> &stored) {
        if (!stored)
            return done(fail(stored.error()));
        done(*stored == secret ? Result<void>() : fail(code::io, "the keychain altered the entry"));
    };
    const auto readBack = [=](const Result<QByteArray> &written) {
        if (!written)
            return done(fail(written.error()));
        runJob(new QKeychain::ReadPasswordJob(kService), entry, kJobTimeoutMs, context, compare);
    };
    probe(context, [=](const Result<void> &usable) {
        if (!usable)
            return done(usable);
        auto *const job = new QKeychain::WritePasswordJob(kService);
        job->setTextData(QString::fromUtf8(secret));
        runJob(job, entry, kJobTimeoutMs, context, readBack);
    });
}

void remove(const QString &entry, QObject *context, const Done &done)
{
    // Reading unlocks the keychain. Deleting from a locked one would succeed and do nothing.
    read(entry, context, [=](const Result<QByteArray> &secret) {
        if (!secret)
            return done(
                secret.error().code == code::notFound ? Result<void>() : fail(secret.error()));
        runJob(
            new QKeychain::DeletePasswordJob(kService), entry, kJobTimeoutMs, context,
            [done](const Result<QByteArray> &removed) { done(removed.map([](const auto &) {})); });
    });
}

} // namespace qd::session::keychain
