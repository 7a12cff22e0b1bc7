using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

/// <summary>Tests how a node's aggregate handles deltas and block references.</summary>
public sealed class DeltaProtocolTests : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly NodeRegistryHarness _harness = new();
    private readonly DeltaTestAgent _agent = new(new Random(1));
    private readonly IActorRef _aggregate;

    public DeltaProtocolTests()
    {
        _aggregate = _harness.ConnectAgent();
        Send(_agent.Schema.ToProto());
        HandleAcceptance(_harness.LastHelloResponse);
    }

    public void Dispose()
    {
        _agent.Dispose();
        _harness.Dispose();
    }

    [Fact]
    public void Stores_a_referenced_block_exactly_as_the_agent_encoded_it()
    {
        StoreFirstBlock();
        PublishSamples(10);
        var (sent, original) = SendNextBlock();
        Assert.True(sent.Block.IsEmpty);
        _harness.WaitForAck(2);
        Assert.Equal(1, CountStored(original));
    }

    [Fact]
    public void Requests_the_full_block_if_a_live_sample_is_missing()
    {
        StoreFirstBlock();
        PublishSamples(9);
        _agent.Collect();
        var (_, original) = SendNextBlock();
        HandleAcceptance(_harness.Agent.FishForMessage<HelloAccepted>(_ => true, WaitTimeout));
        Assert.Equal(original, SendNextBlock().Sent);
        _harness.WaitForAck(2);
        Assert.Equal(1, CountStored(original));
    }

    [Fact]
    public void Requests_a_full_sample_after_a_lost_delta()
    {
        PublishSamples(2);
        _agent.Encoder.Encode(_agent.Collect(), 0);
        var sample = SendSample();
        HandleAcceptance(_harness.Agent.FishForMessage<HelloAccepted>(_ => true, WaitTimeout));
        ExpectPublished(sample);
        PublishSamples(2);
    }

    [Fact]
    public void Applies_deltas_that_the_rate_limit_drops()
    {
        PublishSamples(1);
        var last = Enumerable.Range(0, 3 * LiveSampleBuffer.BurstSize).Select(_ => SendSample()).ToList()[^1];
        var published = _harness.Fleet.FishForMessage<NodeSampleReceived>(s => s.Sample.TimeMs == last.Sample.TimeMs, WaitTimeout);
        Assert.Equal(last.Sample.Values, published.Sample.Values);
        Assert.NotEqual(0, published.DroppedSamples);
    }

    private void HandleAcceptance(HelloAccepted accepted)
    {
        if (_agent.Encoder.Reset() is { } lastSent)
        {
            Send(_agent.Encoder.Encode(lastSent, 0));
        }

        _agent.Cursor.BeginSession(accepted.Acked.FirstOrDefault()?.Sequence ?? 0, accepted.Window);
    }

    private void StoreFirstBlock()
    {
        PublishSamples(10);
        SendNextBlock();
        _harness.WaitForAck(1);
    }

    private void PublishSamples(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _harness.Clock.Advance(TimeSpan.FromSeconds(1));
            ExpectPublished(SendSample());
        }
    }

    private CollectedSample SendSample()
    {
        var sample = _agent.Collect();
        Send(_agent.Encoder.Encode(sample, 0));
        return sample;
    }

    private void ExpectPublished(CollectedSample sample) =>
        Assert.Equal(sample.Sample.Values, _harness.Fleet.FishForMessage<NodeSampleReceived>(_ => true, WaitTimeout).Sample.Values);

    private (BlockOffered Sent, BlockOffered Original) SendNextBlock()
    {
        Assert.True(_agent.Cursor.TryGetNext(out var item));
        var sent = (BlockOffered)_agent.Encoder.Encode(item);
        Send(sent);
        return (sent, (BlockOffered)item.ToMessage(_agent.State.Profile));
    }

    // The search includes the field's tag and length, so it fails if the stored message has any additional field.
    private long CountStored(BlockOffered block) => _harness.QueryScalar(
        $"select count(*) from journal where instr(message, x'{ToHex(new BlockStored { Offered = block })}')");

    private static string ToHex(IMessage message) => Convert.ToHexString(message.ToByteArray());

    private void Send(IMessage message) => _aggregate.Tell(message, _harness.Agent.Ref);
}
