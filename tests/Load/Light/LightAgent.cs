using System.Globalization;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Hosting.Net;
using ClusterMonitor.Messages;
using ClusterMonitor.NodeAgent.Profile;

namespace ClusterMonitor.Load.Light;

/// <summary>
/// An agent without an actor system, which the seed cannot tell from a real one. It reconnects and resends its blocks, but has none of a
/// real agent's timeouts.
/// </summary>
internal sealed class LightAgent(LoadOptions options, int number, SharedSamples samples, TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private volatile LightSession? _session;
    private long _ackedBlock;

    public int Number => number;

    public SharedSamples Samples => samples;

    public string Name { get; } = string.Create(CultureInfo.InvariantCulture, $"{options.Prefix}-{number:d4}");

    public string NodeId { get; } = AgentIdentity.NewNodeId(new Random(unchecked((options.RandomSeed * 1_000_003) + number)));

    public ulong Incarnation { get; } = AgentIdentity.NewIncarnation(Random.Shared);

    public long StartedMs { get; } = time.GetUtcNow().AddSeconds(-options.BacklogSeconds).ToUnixTimeMilliseconds();

    /// <summary>Gets the current connection, or null if there is none.</summary>
    public LightSession? Session => _session;

    public long AckedBlock => Volatile.Read(ref _ackedBlock);

    public long AckedSecond => (samples.FindBlock(AckedBlock)?.LastMs ?? 0) / 1000;

    /// <summary>Gets the block length that the seed has asked for, or 0 for the default.</summary>
    public int BlockSeconds { get; private set; }

    public int ConnectionCount { get; private set; }

    public void RecordAck(long sequence) => Volatile.Write(ref _ackedBlock, Math.Max(AckedBlock, sequence));

    public void RecordAcceptance(HelloAccepted accepted)
    {
        BlockSeconds = accepted.BlockSeconds;
        Volatile.Write(ref _ackedBlock, accepted.Acked.FirstOrDefault(acked => acked.Incarnation == Incarnation)?.Sequence ?? 0);
    }

    /// <param name="dials">Limits concurrent handshakes, so that they do not take the CPU time that the other agents need.</param>
    public async Task RunAsync(LinkDialer dialer, LinkTlsAuthenticator tls, SemaphoreSlim dials, CancellationToken cancellationToken)
    {
        var host = string.Create(CultureInfo.InvariantCulture, $"127.{1 + (options.RandomSeed % 250)}.{number / 250}.{1 + (number % 250)}");
        HostPort? redirect = null;
        for (var attempt = 0; !cancellationToken.IsCancellationRequested; attempt++)
        {
            // Like a real agent, each connection has a new address. The seed never dials it.
            var address = new LinkAddress(host, 1024 + (attempt % 60_000));
            var seed = redirect ?? options.Seeds[(number + attempt) % options.Seeds.Count];
            redirect = null;
            if (await TryConnectAsync(dialer, tls, dials, address, seed).ConfigureAwait(false) is var (session, reader))
            {
                ConnectionCount++;
                _session = session;
                await session.RunAsync(reader).ConfigureAwait(false);
                _session = null;
                redirect = session.Redirect;
            }
            else
            {
                await Task.Delay(RetryDelay, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task<(LightSession Session, FrameReader Reader)?> TryConnectAsync(
        LinkDialer dialer, LinkTlsAuthenticator tls, SemaphoreSlim dials, LinkAddress address, HostPort seed)
    {
        await dials.WaitAsync().ConfigureAwait(false);
        try
        {
            var (stream, peer, seedAddress, reader) = await dialer.DialAsync(tls, address, seed, CancellationToken.None)
                .ConfigureAwait(false);
            return (new LightSession(this, address, stream, peer, seedAddress.ToAddress(), time), reader);
        }
        catch (LinkException)
        {
            // The seed is down or busy. The fleet's report shows how many agents are connected.
            return null;
        }
        finally
        {
            dials.Release();
        }
    }
}
