// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_transfers/upload_history.h"
#include "tests/fuzz/target.h"

#include <QDir>

namespace qd::fuzz {
namespace {

/// The input is a ledger or a history of uploads, or a stream of files.
Finding readFileTree(const QByteArray &input)
{
    if (const auto ledger = project::decodeLedger(input)) {
        const bool isKept =
            project::decodeLedger(project::encodeLedger(*ledger)).value() == *ledger;
        return {isKept ? "" : "a ledger changes when it is stored", "ledger"};
    }
    if (auto history = uploads::History::decode(input)) {
        const auto empty = [](const QString &) { return tree::Stamp(); };
        const auto changes = history->changesFor(history->versions.first().checksum, empty);
        history->add("a", "c", {}, empty);
        return {
            uploads::History::decode(history->encode()) ? "" : "a history becomes invalid",
            changes ? "history" : "conflict"};
    }
    QByteArray way;
    bool escapes = false;
    tree::Decoder decoder{[&](const tree::Entry &entry) {
        way += char(entry.type);
        escapes |= entry.type != tree::Type::End &&
                   !QDir::cleanPath("/in/" + QString::fromStdString(entry.path) + "/x")
                        .startsWith(u"/in/");
        return tree::Failure();
    }};
    decoder.onContent = [](std::string_view, bool) { return tree::Failure(); };
    const bool isRefused = bool(decoder.feed(input.toStdString()));
    return {escapes ? "a path leaves the tree" : "", way + (isRefused ? "!" : "")};
}

QByteArrayList fileTreeSeeds()
{
    const std::string stream = tree::encode({{tree::Type::Directory, {}, {1, 0}}, "."}) +
                               tree::encode({{tree::Type::Link, {}, {2, 0}}, "./.a/b"}) + ".." +
                               tree::encode({});
    return {
        QByteArray::fromStdString(stream),
        R"({"current":"b","contents":{"h":"eA=="},"versions":[{"checksum":"b","files":[)"
        R"({"path":"./project/f"}]},{"files":[{"path":"./project/f","size":1,"hash":"h"}]}]})",
        project::encodeLedger({{"./a", {{1, 2}, {}, {}, "hash"}}})};
}

} // namespace

Target fileTreeTarget()
{
    return {"file-tree", fileTreeSeeds, readFileTree};
}

} // namespace qd::fuzz
