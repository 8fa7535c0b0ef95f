// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/project/upload_plan.h"
#include "tests/fuzz/target.h"

#include <QDir>

namespace qd::fuzz {
namespace {

/// The input is a ledger of uploads, or a stream of files.
Finding readFileTree(const QByteArray &input)
{
    if (const auto ledger = project::decodeLedger(input)) {
        const bool isKept =
            project::decodeLedger(project::encodeLedger(*ledger)).value() == *ledger;
        return {isKept ? "" : "a ledger changes when it is stored", "ledger"};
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
        project::encodeLedger({{"./a", {{1, 2}, {}, {}, "hash"}}})};
}

} // namespace

Target fileTreeTarget()
{
    return {"file-tree", fileTreeSeeds, readFileTree};
}

} // namespace qd::fuzz
