using System.Text;
using ClusterMonitor.Messages;
using Google.Protobuf;

namespace Hocon.Tests.Links;

/// <summary>
/// Payloads that were damaged, or put together from others: the door never fails, and never lets through what Akka would read as something
/// else.
/// </summary>
public sealed class HostilePayloadTests(AkkaTalk talk) : IClassFixture<AkkaTalk>, IDisposable
{
    private static readonly Address s_seed = AkkaTalk.AddressOf(AkkaTalk.Seed);
    private static readonly Address s_agent = AkkaTalk.AddressOf(AkkaTalk.Agent);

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
    public void Damaged_payloads_pass_only_if_Akka_reads_what_may_pass(int seed)
    {
        var random = new Random(seed);
        var known = Samples();
        var door = Door();
        int passed = 0, relayed = 0;
        for (var i = 0; i < 20_000; i++)
        {
            var payload = known[random.Next(known.Count)].ToArray();
            for (var changes = random.Next(1, 4); changes > 0; changes--)
            {
                payload = Change(payload, known[random.Next(known.Count)].Span, random);
            }

            if (door.Look(payload).Passes)
            {
                passed++;
                AssertAllowed(payload, s_seed, toSeed: true);
            }

            if (InboundMessageFilter.MayRelay(payload, s_agent, s_seed))
            {
                relayed++;
                AssertAllowed(payload, s_seed, toSeed: false);
            }
        }

        // Some damage harms nobody.
        Assert.True(passed > 100 && relayed > 50, $"{passed} passed, {relayed} were passed on");
    }

    [Fact]
    public void Two_payloads_in_one_never_pass()
    {
        // Protobuf takes the later one of two, or makes one of both.
        var known = Samples().DistinctBy(p => AkkaReading.Of(p).Kind).ToList();
        var door = Door();
        Assert.All(known, first => Assert.All(known, second => Assert.True(door.Look((byte[])[.. first.Span, .. second.Span]).Breaks)));
    }

    private static void AssertAllowed(byte[] payload, Address own, bool toSeed)
    {
        AkkaReading reading;
        ActorPath? sender = null, recipient = null;
        try
        {
            reading = AkkaReading.Of(payload);
            ActorPath.TryParse(reading.Sender ?? "", out sender);
            ActorPath.TryParse(reading.Recipient ?? "", out recipient);
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or FormatException)
        {
            // Akka can't read it, which harms only the link that it came by.
            return;
        }

        var text = $"{reading} {Convert.ToHexString(payload)}";
        if (reading.Command is not null)
        {
            Assert.True(reading.Command != "Associate" || reading.Origin == s_agent.HostPort().Split('@')[1], text);
            return;
        }

        if (reading.Serializer == 0)
        {
            return;
        }

        Assert.True(string.IsNullOrEmpty(reading.Sender) || s_agent.Equals(sender?.Address), text);
        var isOurs = reading.Serializer == MonitorSerializer.SerializerIdentifier;
        if (isOurs)
        {
            // The policy was asked, about this very recipient or none.
            Assert.True(toSeed, text);
            return;
        }

        Assert.Equal(own, recipient?.Address);
        var to = string.Join('/', recipient!.Elements);
        var isAllowed = (reading.Serializer, reading.Kind.Split(' ', '+')[^1]) switch
        {
            (5, "HB") => to == "system/cluster/heartbeatReceiver",
            (5, "HBR") => to == "system/cluster/core/daemon/heartbeatSender",
            (5, "GossipStatus" or "GossipEnvelope" or "ExitingConfirmed") => to == "system/cluster/core/daemon",
            (5, "InitJoin" or "Join") => toSeed && to == "system/cluster/core/daemon",
            (16, "RWHB" or "RWHR") => toSeed && to == "system/remote-watcher",
            (22, "Watch" or "Unwatch") => toSeed,
            _ => false,
        };
        Assert.True(isAllowed, text);
        Assert.True(
            reading.Serializer != 5 || reading.Manifest.EndsWith("+InitJoin, Akka.Cluster", StringComparison.Ordinal) || IsOfAgent(reading),
            text);
    }

    private static bool IsOfAgent(AkkaReading reading)
    {
        try
        {
            return AkkaReading.MemberIn(reading) == s_agent.HostPort().Split('@')[1];
        }
        catch (InvalidProtocolBufferException)
        {
            // Akka refuses the rest of it.
            return true;
        }
    }

    private static byte[] Change(byte[] payload, ReadOnlySpan<byte> other, Random random)
    {
        if (payload.Length == 0)
        {
            return other.ToArray();
        }

        int at = random.Next(payload.Length), end = at + random.Next(1, Math.Min(40, payload.Length - at + 1));
        switch (random.Next(6))
        {
            case 0:
                payload[at] ^= (byte)(1 << random.Next(8));
                return payload;
            case 1:
                payload[at] = (byte)random.Next(256);
                return payload;
            case 2:
                return payload[..at];
            case 3:
                return [.. payload[..at], .. payload[end..]];
            case 4:
                return [.. payload[..end], .. payload[at..]];
            default:
                var from = random.Next(other.Length);
                return [.. payload[..at], .. other[from..Math.Min(other.Length, from + random.Next(1, 40))], .. payload[at..]];
        }
    }

    /// <summary>
    /// What the agent said, and what it would have said if it were the thief: a few of each kind, so that frequent ones do not hide the
    /// rest.
    /// </summary>
    private List<ReadOnlyMemory<byte>> Samples() =>
        [.. talk
            .Between(AkkaTalk.Agent, AkkaTalk.Seed)
            .Concat(talk.Between(AkkaTalk.Thief, AkkaTalk.Seed).Select(AsAgent))
            .GroupBy(p => AkkaReading.Of(p).Kind)
            .SelectMany(kind => kind.Take(3))];

    private static ReadOnlyMemory<byte> AsAgent(ReadOnlyMemory<byte> payload)
    {
        var (from, to) = (AkkaTalk.AddressOf(AkkaTalk.Thief).ToString(), s_agent.ToString());
        Assert.Equal(from.Length, to.Length);
        return Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(payload.Span).Replace(from, to, StringComparison.Ordinal));
    }

    private InboundMessageFilter Door() => new(
        new PeerIdentity(AkkaTalk.Agent, PeerRoles.Agent, "id-1", "01", null), s_agent, s_seed, ((ExtendedActorSystem)_system).Serialization,
        (_, _, _) => null);
}
