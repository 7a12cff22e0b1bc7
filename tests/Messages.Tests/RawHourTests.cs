using FsCheck;
using FsCheck.Fluent;
using Google.Protobuf;

namespace ClusterMonitor.Messages.Tests;

public sealed class RawHourTests
{
    [Fact]
    public void A_part_has_the_chunks_that_touch_the_time_and_all_else() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var dice = new Random(seed);
            var hour = Hour(dice);
            var from = dice.Next(-10, 130);
            var to = from + dice.Next(1, 130);
            var expected = hour.Clone();
            foreach (var run in expected.Runs)
            {
                // A chunk ends where the next begins.
                var kept = run.Chunks
                    .Where((c, i) => c.FirstMs < to && (i + 1 == run.Chunks.Count || run.Chunks[i + 1].FirstMs > from))
                    .ToList();
                run.Chunks.Clear();
                run.Chunks.Add(kept);
            }

            return expected.Equals(RawHour.ParsePart(hour.ToByteArray(), from, to));
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithMaxTest(500));

    [Fact]
    public void Damaged_bytes_are_refused_or_read_never_more() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var dice = new Random(seed);
            var bytes = Hour(dice).ToByteArray();
            bytes = bytes[..Math.Max(0, bytes.Length - dice.Next(4))];
            for (var i = dice.Next(5); i > 0 && bytes.Length > 0; i--)
            {
                bytes[dice.Next(bytes.Length)] = (byte)dice.Next(256);
            }

            try
            {
                // A byte can be a number that is written with ten.
                return RawHour.ParsePart(bytes, 0, 60).CalculateSize() <= 12 * bytes.Length;
            }
            catch (Exception e) when (e is InvalidDataException or InvalidProtocolBufferException)
            {
                return true;
            }
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithMaxTest(2000));

    [Fact]
    public void The_index_finds_the_chunks_of_the_wanted_minutes_and_changes_no_run() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var dice = new Random(seed);
            var begin = dice.Next(-2, 500_000) * 3_600_000L;
            var minutes = Enumerable.Range(0, 60).Where(m => m == 30 || dice.Next(4) > 0).Select(m => begin + (m * 60_000L)).ToList();
            var chunks = minutes.ConvertAll(
                m => new RawChunk { FirstMs = m + dice.Next(60_000), Block = ByteString.CopyFrom(new byte[dice.Next(300)]) });
            var run = new RawRun { Incarnation = 7, FirstMs = chunks[0].FirstMs, Columns = { 1, 66, 200 }, Chunks = { chunks } };
            var row = new RawHour { Runs = { run } }.ToIndexedRow();
            Assert.Equal([run], RawHour.Parser.ParseFrom(row).Runs);

            var from = begin + dice.Next(-100_000, 3_700_000);
            var to = from + dice.Next(1, 200_000);
            var (found, offset, length) = RawHour.Locate(row.AsSpan(0, 200), from, to)!.Value;
            found.MergeFrom(row.AsSpan(offset, length));
            run.Chunks.Clear();
            run.Chunks.Add(chunks.Where((_, i) => minutes[i] < to && minutes[i] + 60_000 > from));
            Assert.Equal(run, found);

            Assert.Null(RawHour.Locate(row.AsSpan(0, dice.Next(30)), from, to));
            Assert.Null(RawHour.Locate(new RawHour { Runs = { run, run } }.ToIndexedRow(), from, to));
            row[dice.Next(200)] = (byte)dice.Next(256);
            return RawHour.Locate(row.AsSpan(0, 200), from, to) is null or { Offset: >= 0, Length: >= 0 };
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithMaxTest(500));

    private static RawHour Hour(Random dice)
    {
        var hour = new RawHour();
        for (var r = dice.Next(4); r > 0; r--)
        {
            var run = new RawRun { Incarnation = (ulong)dice.NextInt64(), FirstMs = dice.Next(100), SealedBySeed = dice.Next(2) == 0 };
            run.Columns.Add(Enumerable.Range(0, dice.Next(5)));
            run.LastValues.Add(Enumerable.Range(0, dice.Next(5)).Select(_ => dice.NextInt64()));
            for (var at = run.FirstMs; at < 120 && dice.Next(12) > 0; at += dice.Next(1, 30))
            {
                var block = new byte[dice.Next(6)];
                dice.NextBytes(block);
                run.Chunks.Add(new RawChunk { FirstMs = at, Block = ByteString.CopyFrom(block) });
            }

            hour.Runs.Add(run);
        }

        return hour;
    }
}
