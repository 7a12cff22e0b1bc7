using ClusterMonitor.NodeAgent;
using ClusterMonitor.NodeAgent.Collectors;
using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.Seed.Tests.Nodes;

/// <summary>
/// An agent's outbox and a seed's state of that node, with nothing but messages between them, which are lost, repeated and reordered,
/// while the seed starts anew at any moment. No actors, no clock.
/// </summary>
public sealed class OutboxToSeedTests
{
    /// <summary>Each number is a step, and what it is about.</summary>
    private static readonly Arbitrary<int[]> Histories = Arb.From(
        Gen.Choose(0, 99_999).ListOf(150).Select(steps => steps.ToArray()),
        steps => new[] { steps[..(steps.Length / 2)], steps[(steps.Length / 2)..] }.Where(half => half.Length < steps.Length));

    [Fact]
    public void Whatever_the_wire_does_each_block_is_stored_once_and_in_order_and_none_that_was_acked_is_missing() =>
        Prop.ForAll(Histories, history =>
        {
            var link = new Link(new OutboxLimits(SamplesPerBlock: 2));
            link.Play(history);
            link.Drain();
            Assert.Equal(Enumerable.Range(1, link.Taken).Select(n => (long)n), link.Stored.SelectMany(Numbers));
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithMaxTest(200));

    [Fact]
    public void With_a_full_outbox_what_is_not_stored_was_counted() =>
        Prop.ForAll(Histories, history =>
        {
            var link = new Link(new OutboxLimits(SamplesPerBlock: 2, MaxBytes: 1500, ThinBlocks: 3, ThinFactor: 2));
            link.Play(history);
            link.Drain();
            var counters = link.Outbox.Counters;
            var times = link.Stored.SelectMany(b => SampleBlock.Open(b.Block.Memory).ReadSamples()).Select(s => s.TimeMs).ToList();
            Assert.Equal(times.Distinct().Order(), times);

            // What was shed may have been stored without its ack having come back.
            Assert.InRange(times.Count, link.Taken - counters.ThinnedSamples - counters.ShedSamples, link.Taken);
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithMaxTest(200));

    [Fact]
    public void A_seed_takes_the_means_of_a_full_outbox_also_from_agents_that_give_the_first_second_of_a_mean()
    {
        var schema = new MetricSchema([MetricDescriptor.Of("number", "1", MetricKind.Gauge, 0)]);
        var outbox = new Outbox(new OutboxLimits(MaxBytes: 12_000, ThinBlocks: 6));
        for (var s = 1; s <= 2000; s++)
        {
            outbox.Add(schema, new Sample(s * 1000L, [s], []));
        }

        var means = outbox.Save().Blocks.First(b => b.Thinned);
        var offered = new BlockOffered
        {
            FirstMs = means.FirstMs,
            LastMs = means.LastMs,
            Samples = means.Samples,
            SchemaHash = schema.Hash,
            Block = ByteString.CopyFrom(means.Bytes),
        };
        Assert.Null(BlockValidator.Problem(offered, schema));
        offered.FirstMs -= 9000;
        Assert.Null(BlockValidator.Problem(offered, schema));
        offered.FirstMs -= 1000;
        Assert.NotNull(BlockValidator.Problem(offered, schema));
    }

    private static IEnumerable<long> Numbers(BlockOffered block) =>
        SampleBlock.Open(block.Block.Memory).ReadSamples().Select(s => s.Values[0]);

    /// <summary>Both ends, what is on its way, and the seed's journal.</summary>
    private sealed class Link(OutboxLimits limits)
    {
        private const int Window = 4;
        private const ulong Incarnation = 7;
        private static readonly MetricSchema Schema = new([MetricDescriptor.Of("number", "1", MetricKind.Gauge, 0)]);
        private static readonly AgentProfile Profile = new(
            "n1", "n1", Incarnation, 0, "", new MachineInfo("", "", 1, 0, 0), ImmutableSortedDictionary<string, string>.Empty);

        private readonly List<object> _toSeed = [];
        private readonly List<BlockAcked> _toAgent = [];

        /// <summary>Handed to the journal and not committed yet, in order.</summary>
        private readonly Queue<object> _writing = new();
        private NodeState _seed = new(Window, new SchemaPool());

        public Outbox Outbox { get; } = new(limits);

        public int Taken { get; private set; }

        public List<BlockOffered> Stored { get; } = [];

        private OutboxCursor Lane => Outbox.To("seed");

        public void Play(IEnumerable<int> history)
        {
            Greet();
            foreach (var step in history)
            {
                var what = step / 10;
                switch (step % 10)
                {
                    case 0 or 1 or 2:
                        Sample();
                        break;
                    case 3:
                        Send();
                        break;
                    case 4 or 5 when _toSeed.Count > 0:
                        Take(Pick(_toSeed, what));
                        break;
                    case 6 when _writing.Count > 0:
                        Commit();
                        break;
                    case 7 when _toAgent.Count > 0:
                        Lane.Acked(Pick(_toAgent, what).Sequence);
                        break;
                    case 8 when what % 4 == 0:
                        Restart();
                        break;
                    case 8 or 9 when what % 5 == 0:
                        Greet();
                        break;
                }
            }
        }

        /// <summary>From now on the wire holds, and everything arrives.</summary>
        public void Drain()
        {
            Outbox.Flush();
            for (var rounds = 0; Outbox.Counters.Blocks > 0; rounds++)
            {
                Assert.True(rounds < 1000, $"{Outbox.Counters.Blocks} blocks never arrive");
                Greet();
                Send();
                _toSeed.ForEach(Take);
                _toSeed.Clear();
                while (_writing.Count > 0)
                {
                    Commit();
                }

                _toAgent.ForEach(acked => Lane.Acked(acked.Sequence));
                _toAgent.Clear();
            }
        }

        private void Sample() => Outbox.Add(Schema, new Sample(++Taken * 1000L, [Taken], []));

        private void Send()
        {
            while (Lane.TryNext(out var item))
            {
                _toSeed.Add(item.ToMessage(Profile));
            }
        }

        private void Greet()
        {
            if (Outbox.Counters.OldestSequence > 1)
            {
                _seed.Marks.Abandon(Incarnation, Outbox.Counters.OldestSequence - 1);
            }

            Lane.BeginSession(_seed.Marks.Acked(Incarnation), Window);
        }

        private void Take(object message)
        {
            switch (message)
            {
                case BlockOffered block when _seed.Marks.Offer(Incarnation, block.Sequence) is var verdict and not BlockDecision.InFlight:
                    if (verdict == BlockDecision.Store)
                    {
                        _writing.Enqueue(block);
                    }
                    else
                    {
                        Ack();
                    }

                    break;
                case BlocksAbandoned gone when _seed.Marks.Skip(Incarnation, gone.AfterSequence, gone.UpToSequence):
                    _writing.Enqueue(gone);
                    break;
                case BlocksAbandoned:
                    Ack();
                    break;
            }
        }

        private void Commit()
        {
            switch (_writing.Dequeue())
            {
                case BlockOffered block:
                    Stored.Add(block);
                    _seed.Apply(new BlockStored { Offered = block }, Stored.Count);
                    break;
                case BlocksAbandoned gone:
                    // Takes its turn among the blocks, and is not written.
                    _seed.Marks.Abandon(Incarnation, gone.UpToSequence);
                    break;
            }

            Ack();
        }

        /// <summary>Killed and started again: it knows what its journal says, and nothing else.</summary>
        private void Restart()
        {
            _writing.Clear();
            _seed = new NodeState(Window, new SchemaPool());
            for (var i = 0; i < Stored.Count; i++)
            {
                _seed.Apply(new BlockStored { Offered = Stored[i] }, i + 1);
            }
        }

        private void Ack() => _toAgent.Add(new BlockAcked { Incarnation = Incarnation, Sequence = _seed.Marks.Acked(Incarnation) });

        /// <summary>Any of them, which may come again later, or is lost, or arrives.</summary>
        private static T Pick<T>(List<T> wire, int what)
        {
            var at = what % wire.Count;
            var message = wire[at];
            if (what / 100 % 3 > 0)
            {
                wire.RemoveAt(at);
            }

            if (wire.Count > 0 && what / 1000 % 7 == 0)
            {
                wire.RemoveAt(what % wire.Count);
            }

            return message;
        }
    }
}
