using FsCheck;
using FsCheck.Fluent;
using Google.Protobuf;

namespace ClusterMonitor.Messages.Tests;

public sealed class RawHourTests
{
    [Fact]
    public void ParsePart_returns_only_overlapping_chunks_and_preserves_other_fields() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var random = new Random(seed);
            var hour = CreateRandomHour(random);
            var from = random.Next(-10, 130);
            var to = from + random.Next(1, 130);
            var expected = hour.Clone();
            foreach (var run in expected.Runs)
            {
                // Each chunk ends where the next one begins.
                var overlapping = run.Chunks
                    .Where((c, i) => c.FirstMs < to && (i + 1 == run.Chunks.Count || run.Chunks[i + 1].FirstMs > from))
                    .ToList();
                run.Chunks.Clear();
                run.Chunks.Add(overlapping);
            }

            return expected.Equals(RawHour.ParsePart(hour.ToByteArray(), from, to));
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(500));

    [Fact]
    public void ParsePart_rejects_corrupted_input_or_returns_a_bounded_result() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var random = new Random(seed);
            var bytes = CreateRandomHour(random).ToByteArray();
            bytes = bytes[..Math.Max(0, bytes.Length - random.Next(4))];
            for (var i = random.Next(5); i > 0 && bytes.Length > 0; i--)
            {
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            }

            try
            {
                // A single input byte can produce a number that serializes to ten bytes.
                return RawHour.ParsePart(bytes, 0, 60).CalculateSize() <= 12 * bytes.Length;
            }
            catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException)
            {
                return true;
            }
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(2000));

    [Fact]
    public void Index_locates_the_chunks_in_a_time_range_without_changing_the_runs() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var random = new Random(seed);
            var hourStartMs = random.Next(-2, 500_000) * 3_600_000L;
            var minutes = Enumerable.Range(0, 60).Where(m => m == 30 || random.Next(4) > 0).Select(m => hourStartMs + (m * 60_000L))
                .ToList();
            var chunks = minutes.ConvertAll(
                m => new RawChunk { FirstMs = m + random.Next(60_000), Block = ByteString.CopyFrom(new byte[random.Next(300)]) });
            var run = new RawRun { Incarnation = 7, FirstMs = chunks[0].FirstMs, Columns = { 1, 66, 200 }, Chunks = { chunks } };
            var row = new RawHour { Runs = { run } }.ToIndexedRow();
            Assert.Equal([run], RawHour.Parser.ParseFrom(row).Runs);

            var from = hourStartMs + random.Next(-100_000, 3_700_000);
            var to = from + random.Next(1, 200_000);
            var (found, offset, length) = RawHour.Locate(row.AsSpan(0, 200), from, to)!.Value;
            found.MergeFrom(row.AsSpan(offset, length));
            run.Chunks.Clear();
            run.Chunks.Add(chunks.Where((_, i) => minutes[i] < to && minutes[i] + 60_000 > from));
            Assert.Equal(run, found);

            Assert.Null(RawHour.Locate(row.AsSpan(0, random.Next(30)), from, to));
            Assert.Null(RawHour.Locate(new RawHour { Runs = { run, run } }.ToIndexedRow(), from, to));
            row[random.Next(200)] = (byte)random.Next(256);
            return RawHour.Locate(row.AsSpan(0, 200), from, to) is null or { Offset: >= 0, Length: >= 0 };
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(500));

    private static RawHour CreateRandomHour(Random random)
    {
        var hour = new RawHour();
        for (var r = random.Next(4); r > 0; r--)
        {
            var run = new RawRun
            {
                Incarnation = (ulong)random.NextInt64(),
                FirstMs = random.Next(100),
                SealedBySeed = random.Next(2) == 0,
            };
            run.Columns.Add(Enumerable.Range(0, random.Next(5)));
            run.LastValues.Add(Enumerable.Range(0, random.Next(5)).Select(_ => random.NextInt64()));
            for (var timeMs = run.FirstMs; timeMs < 120 && random.Next(12) > 0; timeMs += random.Next(1, 30))
            {
                var block = new byte[random.Next(6)];
                random.NextBytes(block);
                run.Chunks.Add(new RawChunk { FirstMs = timeMs, Block = ByteString.CopyFrom(block) });
            }

            hour.Runs.Add(run);
        }

        return hour;
    }
}
