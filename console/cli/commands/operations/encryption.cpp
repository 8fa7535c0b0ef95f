// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/encryption.h"

#include "console/cli/core/invocation.h"
#include "console/cli/core/table.h"

#include <QDeadlineTimer>
#include <QTimer>
#include <algorithm>

namespace qd::cli {
namespace {

constexpr int kEncryptionPollMs = 250;
constexpr std::chrono::seconds kEncryptionWait{120};

using EncryptionRows = api::Items<EncryptionStatus>;

void printEncryption(Invocation &run, const EncryptionRows &voters)
{
    if (run.json())
        return run.out().json({{QStringLiteral("items"), jsonArrayOf(voters.items)}});
    Table table({"NODE", "STATE", "KEY", "CREATED", "SECRETS", "PENDING", "UNREADABLE", "MESSAGE"});
    for (const EncryptionStatus &row : voters.items) {
        const Tone otherwise = row.state == u"failed" ? Tone::Bad : Tone::Warning;
        const auto count = [&row](int number) {
            return row.state == u"unknown" ? QString() : QString::number(number);
        };
        table.add(QList<Cell>{
            row.nodeName,
            {row.state, row.state == u"on" ? Tone::Good : otherwise},
            row.keyId,
            row.keyCreated.toUTC().toString(Qt::ISODate),
            count(row.secrets),
            count(row.pending),
            count(row.unreadable),
            row.message});
    }
    table.print(run.out());
}

void finishWithEncryption(Invocation &run, const EncryptionRows &voters)
{
    printEncryption(run, voters);
    const auto failed =
        std::ranges::count(voters.items, QStringLiteral("failed"), &EncryptionStatus::state);
    run.finish(failed > 0 ? exit_status::failed : exit_status::done);
}

/// Waits until every voter that responds has finished with the key of `started`, or a later one.
void awaitEncryption(Invocation &run, const EncryptionStatus &started, QDeadlineTimer deadline)
{
    run.then(
        run.call(api::kEncryptionStatus), [&run, started, deadline](const EncryptionRows &voters) {
            const auto isFinished = [&started](const EncryptionStatus &row) {
                const bool isCurrent =
                    row.keyId == started.keyId || row.keyCreated > started.keyCreated;
                return row.state == u"unknown" || (isCurrent && row.state != u"encrypting");
            };
            if (std::ranges::all_of(voters.items, isFinished)) {
                run.out().note(
                    "Earlier values remain in old backups, on a voter that is down until it "
                    "returns, and in an external etcd until you compact and defragment it.");
                return finishWithEncryption(run, voters);
            }
            if (deadline.hasExpired())
                return run.fail(
                    {code::deadline,
                     "Timed out. The cluster continues; follow it with `qdctl encryption status`",
                     {},
                     nullptr});
            QTimer::singleShot(kEncryptionPollMs, &run, [&run, started, deadline] {
                awaitEncryption(run, started, deadline);
            });
        });
}

template <const auto &kMethod>
void changeEncryption(Invocation &run)
{
    run.then(run.call(kMethod), [&run](const EncryptionStatus &started) {
        awaitEncryption(run, started, QDeadlineTimer(kEncryptionWait));
    });
}

void showEncryption(Invocation &run)
{
    run.then(run.call(api::kEncryptionStatus), [&run](const EncryptionRows &voters) {
        finishWithEncryption(run, voters);
    });
}

} // namespace

QD_COMMAND(125)
QList<Applet> encryptionApplets()
{
    Applet status;
    status.words = QStringList{"encryption", "status"};
    status.summary = "Show whether each voter stores its secrets encrypted.";
    status.details = "PENDING counts the secrets in plaintext, or encrypted with an earlier key.";
    status.examples = QStringList{"qdctl encryption status", "qdctl encryption status --json"};
    status.exits = QStringList{"1 a voter cannot decrypt every secret"};
    status.run = showEncryption;

    Applet enable;
    enable.words = QStringList{"encryption", "enable"};
    enable.summary = "Encrypt the secrets of an upgraded cluster.";
    enable.details = "This discards the store's event history, and cannot be undone.\n"
                     "New clusters encrypt their secrets from the start.";
    enable.examples = QStringList{"qdctl encryption enable"};
    enable.exits = QStringList{
        "0 every reachable voter has finished", "3 not finished after 120 s; it continues"};
    enable.run = changeEncryption<api::kEncryptionEnable>;

    Applet rotate;
    rotate.words = QStringList{"encryption", "rotate"};
    rotate.summary = "Encrypt all secrets with a new key.";
    rotate.details = "Keys derive from the CA's key. If a voter's disk was exposed, run\n"
                     "`qdctl access rotate-ca`, which replaces both.";
    rotate.examples = QStringList{"qdctl encryption rotate"};
    rotate.exits = enable.exits;
    rotate.run = changeEncryption<api::kEncryptionRotate>;
    return {status, enable, rotate};
}

} // namespace qd::cli
