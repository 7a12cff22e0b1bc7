using System.Text;
using ClusterMonitor.Messages;
using Google.Protobuf;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>
/// Fuzzes the inbound filter with mutated and spliced payloads. The filter must not throw or accept a payload that Akka.NET would decode as
/// a forbidden message.
/// </summary>
public sealed class PayloadFuzzTests(AkkaTrafficFixture traffic) : IClassFixture<AkkaTrafficFixture>, IDisposable
{
    private static readonly Address Seed = AkkaTrafficFixture.GetAddress(AkkaTrafficFixture.Seed);
    private static readonly Address Agent = AkkaTrafficFixture.GetAddress(AkkaTrafficFixture.Agent);

    private readonly ActorSystem _system = ActorSystem.Create(
        "reader",
        BootstrapSetup
            .Create()
            .WithConfig("akka { loglevel = OFF, stdout-loglevel = OFF, log-serializer-override-on-start = off }")
            .And(MonitorSerializer.Setup));

    public void Dispose() => _system.Terminate().Wait(TimeSpan.FromSeconds(30));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Accepts_a_mutated_payload_only_if_Akka_cannot_decode_it_as_a_forbidden_message(int seed)
    {
        var random = new Random(seed);
        var corpus = CreateCorpus();
        var filter = CreateFilter();
        int passed = 0, relayed = 0;
        for (var i = 0; i < 20_000; i++)
        {
            var payload = corpus[random.Next(corpus.Count)].ToArray();
            for (var mutations = random.Next(1, 4); mutations > 0; mutations--)
            {
                payload = Mutate(payload, corpus[random.Next(corpus.Count)].Span, random);
            }

            if (filter.Inspect(payload).IsAllowed)
            {
                passed++;
                AssertAllowed(payload, Seed, toSeed: true);
            }

            if (InboundMessageFilter.CanRelay(payload, Agent, Seed))
            {
                relayed++;
                AssertAllowed(payload, Seed, toSeed: false);
            }
        }

        // Some mutations are harmless, so the filter must still accept part of the input.
        Assert.True(passed > 100 && relayed > 50, $"Too few payloads passed the filter (allowed: {passed}, relayed: {relayed}).");
    }

    [Fact]
    public void Closes_the_link_for_concatenated_payloads()
    {
        // Protobuf parsers merge concatenated messages or keep the last value of a field.
        var corpus = CreateCorpus().DistinctBy(p => DecodedAkkaPayload.Decode(p).Kind).ToList();
        var filter = CreateFilter();
        Assert.All(corpus, first =>
            Assert.All(corpus, second => Assert.True(filter.Inspect((byte[])[.. first.Span, .. second.Span]).ShouldCloseLink)));
    }

    private static void AssertAllowed(byte[] payload, Address localAddress, bool toSeed)
    {
        DecodedAkkaPayload decoded;
        ActorPath? sender = null, recipient = null;
        try
        {
            decoded = DecodedAkkaPayload.Decode(payload);
            ActorPath.TryParse(decoded.Sender ?? "", out sender);
            ActorPath.TryParse(decoded.Recipient ?? "", out recipient);
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or FormatException)
        {
            // A payload that Akka.NET cannot parse affects only the link that delivered it.
            return;
        }

        var failureMessage = $"{decoded} {Convert.ToHexString(payload)}";
        if (decoded.Command is not null)
        {
            Assert.True(decoded.Command != "Associate" || decoded.Origin == Agent.HostPort().Split('@')[1], failureMessage);
            return;
        }

        if (decoded.SerializerId == 0)
        {
            return;
        }

        Assert.True(string.IsNullOrEmpty(decoded.Sender) || Agent.Equals(sender?.Address), failureMessage);
        var isMonitorMessage = decoded.SerializerId == MonitorSerializer.SerializerIdentifier;
        if (isMonitorMessage)
        {
            // Application messages are authorized by the access policy.
            Assert.True(toSeed, failureMessage);
            return;
        }

        Assert.Equal(localAddress, recipient?.Address);
        var recipientPath = string.Join('/', recipient!.Elements);
        var isAllowed = (decoded.SerializerId, decoded.Kind.Split(' ', '+')[^1]) switch
        {
            (5, "HB") => recipientPath == "system/cluster/heartbeatReceiver",
            (5, "HBR") => recipientPath == "system/cluster/core/daemon/heartbeatSender",
            (5, "GossipStatus" or "GossipEnvelope" or "ExitingConfirmed") => recipientPath == "system/cluster/core/daemon",
            (5, "InitJoin" or "Join") => toSeed && recipientPath == "system/cluster/core/daemon",
            (16, "RWHB" or "RWHR") => toSeed && recipientPath == "system/remote-watcher",
            (22, "Watch" or "Unwatch") => toSeed,
            _ => false,
        };
        Assert.True(isAllowed, failureMessage);
        Assert.True(
            decoded.SerializerId != 5 || decoded.Manifest.EndsWith("+InitJoin, Akka.Cluster", StringComparison.Ordinal)
                || RefersToAgent(decoded),
            failureMessage);
    }

    private static bool RefersToAgent(DecodedAkkaPayload decoded)
    {
        try
        {
            return DecodedAkkaPayload.GetMemberAddress(decoded) == Agent.HostPort().Split('@')[1];
        }
        catch (InvalidProtocolBufferException)
        {
            // Akka.NET rejects the malformed message body.
            return true;
        }
    }

    private static byte[] Mutate(byte[] payload, ReadOnlySpan<byte> other, Random random)
    {
        if (payload.Length == 0)
        {
            return other.ToArray();
        }

        int start = random.Next(payload.Length), end = start + random.Next(1, Math.Min(40, payload.Length - start + 1));
        switch (random.Next(6))
        {
            case 0:
                payload[start] ^= (byte)(1 << random.Next(8));
                return payload;
            case 1:
                payload[start] = (byte)random.Next(256);
                return payload;
            case 2:
                return payload[..start];
            case 3:
                return [.. payload[..start], .. payload[end..]];
            case 4:
                return [.. payload[..end], .. payload[start..]];
            default:
                var from = random.Next(other.Length);
                return [.. payload[..start], .. other[from..Math.Min(other.Length, from + random.Next(1, 40))], .. payload[start..]];
        }
    }

    /// <summary>
    /// Returns the agent's payloads and the attacker's payloads rewritten with the agent's address. At most three of each kind are included
    /// so that frequent kinds do not dominate.
    /// </summary>
    private List<ReadOnlyMemory<byte>> CreateCorpus() =>
        [.. traffic
            .GetPayloads(AkkaTrafficFixture.Agent, AkkaTrafficFixture.Seed)
            .Concat(traffic.GetPayloads(AkkaTrafficFixture.Attacker, AkkaTrafficFixture.Seed).Select(RewriteAsAgent))
            .GroupBy(p => DecodedAkkaPayload.Decode(p).Kind)
            .SelectMany(kind => kind.Take(3))];

    private static ReadOnlyMemory<byte> RewriteAsAgent(ReadOnlyMemory<byte> payload)
    {
        var (from, to) = (AkkaTrafficFixture.GetAddress(AkkaTrafficFixture.Attacker).ToString(), Agent.ToString());
        Assert.Equal(from.Length, to.Length);
        return Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(payload.Span).Replace(from, to, StringComparison.Ordinal));
    }

    private InboundMessageFilter CreateFilter() => new(
        new PeerIdentity(AkkaTrafficFixture.Agent, PeerRoles.Agent, "id-1", "01", null),
        Agent,
        Seed,
        ((ExtendedActorSystem)_system).Serialization,
        (_, _, _) => null);
}
