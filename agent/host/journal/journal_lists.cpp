// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/journal/journal_lists.h"

#include "agent/host/journal/journal_matches.h"

#include <memory>
#include <systemd/sd-journal.h>

namespace qd::journal {
namespace {

constexpr qsizetype kMostBytes = 512 * 1024;
constexpr qsizetype kMostValues = 10'000;

struct Closer {
    void operator()(sd_journal *journal) const { sd_journal_close(journal); }
};
using Journal = std::unique_ptr<sd_journal, Closer>;

Result<Journal> open(const QString &folder)
{
    const auto opened = openJournal(folder);
    if (!opened)
        return fail(opened.error());
    return Journal(*opened);
}

/// Where the machine's files may be.
QStringList foldersOf(const QString &folder)
{
    sd_id128_t machine = {};
    if (!folder.isEmpty() || sd_id128_get_machine(&machine) < 0)
        return {folder};
    char id[SD_ID128_STRING_MAX];
    const QString name = QString::fromLatin1(sd_id128_to_string(machine, id));
    return {QStringLiteral("/var/log/journal/") + name, QStringLiteral("/run/log/journal/") + name};
}

} // namespace

Vacuumed vacuum(const QString &folder, const Keep &keep)
{
    Vacuumed out;
    for (const QString &one : foldersOf(folder)) {
        const quint64 before = usedBy(one);
        out.files += vacuum(one, kActiveFile, keep);
        out.bytes += before - qMin(before, usedBy(one));
    }
    return out;
}

Result<QList<JournalBoot>> boots(const QString &folder)
{
    const auto journal = open(folder);
    return journal ? bootsIn(journal->get()) : fail(journal.error());
}

Result<quint64> usage(const QString &folder)
{
    const auto journal = open(folder);
    if (!journal)
        return fail(journal.error());
    uint64_t bytes = 0;
    if (const int asked = sd_journal_get_usage(journal->get(), &bytes); asked < 0)
        return fail(journalError(QStringLiteral("cannot measure the journal"), asked));
    return quint64(bytes);
}

Result<Values> values(const QString &folder, const QByteArray &field)
{
    const auto journal = open(folder);
    if (!journal)
        return fail(journal.error());
    Values out;
    qsizetype bytes = 0;
    const auto take = [&](QByteArrayView value) {
        bytes += value.size();
        out.more = bytes > kMostBytes || out.items.size() == kMostValues;
        if (!out.more)
            out.items.append(value.toByteArray());
        return !out.more;
    };
    if (!field.isEmpty()) {
        if (const auto all = eachValue(journal->get(), field, take); !all)
            return fail(all.error());
        return out;
    }
    const char *name = nullptr;
    while (sd_journal_enumerate_fields(journal->get(), &name) > 0 && take(name)) {
    }
    return out;
}

} // namespace qd::journal
