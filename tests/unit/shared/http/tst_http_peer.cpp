// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/access.h"
#include "shared/net/http/peer.h"
#include "shared/os/file_descriptor.h"
#include "tests/support/proof.h"

#include <QTest>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/fsuid.h>
#include <sys/socket.h>

using namespace qd;
using http::Peer;

namespace {

constexpr uid_t kClientUid = 4201;

struct Address {
    sockaddr_in6 storage = {};
    socklen_t size = sizeof storage;

    Address() = default;
    Address(const char *host, quint16 port)
    {
        addrinfo hints = {};
        hints.ai_flags = AI_NUMERICHOST;
        addrinfo *found = nullptr;
        if (getaddrinfo(host, QByteArray::number(port).constData(), &hints, &found) != 0)
            return;
        size = found->ai_addrlen;
        memcpy(&storage, found->ai_addr, size);
        freeaddrinfo(found);
    }
    sockaddr *get() { return reinterpret_cast<sockaddr *>(&storage); }
};

quint16 portOf(const FileDescriptor &socket)
{
    Address address;
    if (socket.get() >= 0)
        getsockname(socket.get(), address.get(), &address.size);
    return ntohs(address.storage.sin6_port);
}

FileDescriptor listenOn(const char *host, quint16 port)
{
    Address address(host, port);
    FileDescriptor socket(::socket(address.storage.sin6_family, SOCK_STREAM, 0));
    const bool isListening = socket.get() >= 0 &&
                             ::bind(socket.get(), address.get(), address.size) == 0 &&
                             ::listen(socket.get(), 1) == 0;
    return isListening ? std::move(socket) : FileDescriptor();
}

/// A loopback connection whose client socket belongs to kClientUid, if this process is root.
struct Link {
    uid_t uid = geteuid() == 0 ? kClientUid : geteuid();
    FileDescriptor client;
    FileDescriptor server;

    explicit Link(const char *listenHost = "127.0.0.1", const char *connectHost = "127.0.0.1")
    {
        const FileDescriptor listener = listenOn(listenHost, 0);
        Address address(connectHost, portOf(listener));
        setfsuid(uid);
        client = FileDescriptor(::socket(address.storage.sin6_family, SOCK_STREAM, 0));
        setfsuid(geteuid());
        if (client.get() < 0 || listener.get() < 0)
            qFatal("Cannot create the sockets");
        if (::connect(client.get(), address.get(), address.size) == 0)
            server = FileDescriptor(::accept(listener.get(), nullptr, nullptr));
    }
    Peer peer() const { return http::identifyPeer(server.get()); }
    void reset()
    {
        const linger abort{1, 0};
        setsockopt(client.get(), SOL_SOCKET, SO_LINGER, &abort, sizeof abort);
        client.reset();
    }
};

} // namespace

class TestHttpPeer : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void identifiesTheOwnerOfATcpClient_data()
    {
        QTest::addColumn<QString>("listen");
        QTest::addColumn<QString>("connect");
        QTest::newRow("IPv4") << "127.0.0.1"
                              << "127.0.0.1";
        QTest::newRow("another loopback address") << "127.0.0.11"
                                                  << "127.0.0.11";
        QTest::newRow("IPv6") << "::1"
                              << "::1";
        QTest::newRow("mapped listener") << "::ffff:127.0.0.1"
                                         << "127.0.0.1";
        QTest::newRow("mapped client") << "127.0.0.1"
                                       << "::ffff:127.0.0.1";
        QTest::newRow("both mapped") << "::ffff:127.0.0.1"
                                     << "::ffff:127.0.0.1";
    }
    void identifiesTheOwnerOfATcpClient()
    {
        QFETCH(QString, listen);
        QFETCH(QString, connect);
        const Link link(qPrintable(listen), qPrintable(connect));
        QCOMPARE(link.peer().kind, Peer::Kind::Local);
        QCOMPARE(link.peer().uid, link.uid);
    }

    void identifiesAClientThatStoppedSending()
    {
        const Link link;
        ::shutdown(link.client.get(), SHUT_WR);
        QCOMPARE(link.peer().uid, link.uid);
    }

    void aClosedClientIsUnknown()
    {
        Link link;
        QVERIFY(link.server.isValid());
        link.client.reset();
        QCOMPARE(link.peer().kind, Peer::Kind::Unknown);
    }

    void aListenerOnTheClientsPortIsNotTheClient()
    {
        Link link;
        const quint16 port = portOf(link.client);
        link.reset();
        const FileDescriptor listener = listenOn("127.0.0.1", port);
        QVERIFY(listener.isValid());
        QCOMPARE(link.peer().kind, Peer::Kind::Unknown);
    }

    void identifiesTheOwnerOfAUnixSocket()
    {
        int ends[2] = {-1, -1};
        QCOMPARE(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
        const FileDescriptor server(ends[0]);
        const FileDescriptor client(ends[1]);
        QCOMPARE(http::identifyPeer(server.get()).kind, Peer::Kind::Local);
        QCOMPARE(http::identifyPeer(server.get()).uid, geteuid());
    }

    void thePolicyDecidesByUidAndGroup()
    {
        using enum Peer::Kind;
        const http::AccessPolicy policy{false, {1002}, 1001};
        for (const uid_t uid : {0, 1001, 1002})
            QVERIFY(http::isPrivileged(policy, Peer{Local, uid}));
        QVERIFY(http::isPrivileged(policy, Peer{Local, 1003, {}, true}));
        QVERIFY(http::isPrivileged(policy, Peer{Remote}));
        QVERIFY(!http::isPrivileged(policy, Peer{Local, 1003}));
        QVERIFY(!http::isPrivileged(policy, Peer{Unknown, 0, {}, true}));
        QVERIFY(!http::isPrivileged(policy, http::Request()));
        QVERIFY(http::isPrivileged({true}, Peer{Local, 1003}));
        QVERIFY(http::isPrivileged({true}, Peer{Unknown}));
    }
};

QD_TEST_MAIN(TestHttpPeer)
#include "tst_http_peer.moc"
