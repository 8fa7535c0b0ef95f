// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/monitor/commands.h"
#include "shared/formats/tree/tree.h"

#include <csignal>
#include <cstdio>

namespace qd::monitor {
namespace {

using tree::Failure;

Failure print(const std::string &bytes)
{
    return {fwrite(bytes.data(), 1, bytes.size(), stdout) == bytes.size() ? "" : "Cannot write"};
}

/// As PID 1. It ends by itself, because its client may not return to delete the pod.
Failure waitUntilIdle()
{
    constexpr int maxIdleSeconds = 120;
    signal(SIGTERM, [](int) { _exit(0); });
    for (int idle = 0; idle < maxIdleSeconds; idle = kill(-1, 0) == 0 ? 0 : idle + 1)
        sleep(1);
    return {};
}

Failure printTree(const std::string &path, bool withContent)
{
    std::vector<tree::Entry> entries;
    Failure failure = tree::scan(path, ".", [&](const tree::Entry &entry) {
        if (!withContent)
            return print(tree::encode(entry));
        entries.push_back(entry);
        return Failure();
    });
    tree::Packer packer(std::move(entries), false);
    for (std::string piece; !failure && !(failure = packer.next(piece)) && !piece.empty();)
        failure = print(piece);
    return failure;
}

Failure receiveTree(const tree::Unpacker::Options &options)
{
    tree::Unpacker unpacker(options);
    std::string bytes(128 << 10, '\0');
    while (!unpacker.hasEnded()) {
        const ssize_t size = read(STDIN_FILENO, bytes.data(), bytes.size());
        if (size <= 0)
            return {"The stream of files is incomplete"};
        if (auto failure = unpacker.feed({bytes.data(), size_t(size)}))
            return failure;
    }
    return {};
}

} // namespace

int serveFiles(const std::vector<std::string> &words)
{
    Failure failure{"Expected wait, list PATH, read PATH, or write PATH NAME copy|archive|upload"};
    if (words.size() == 1 && words[0] == "wait")
        failure = waitUntilIdle();
    else if (words.size() == 2 && (words[0] == "list" || words[0] == "read"))
        failure = printTree(words[1], words[0] == "read");
    else if (words.size() == 4 && words[0] == "write")
        failure = receiveTree({words[1], words[2], words[3] != "copy", words[3] == "upload"});
    fputs(failure.message.c_str(), stderr);
    return failure ? 1 : 0;
}

} // namespace qd::monitor
