using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Tests.Storage;

public sealed class UnwrittenStateFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("unwritten-").FullName;

    public void Dispose() => TemporaryFolder.Delete(_folder);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_process_reads_the_last_value_even_if_it_exceeds_the_reserve(bool isReserved)
    {
        var random = new Random(1);
        byte[] previous = [];
        foreach (var length in (int[])[10, UnwrittenStateFile.ReservedBytes + 1, 3, 0, 100])
        {
            var file = new UnwrittenStateFile(_folder);
            if (isReserved)
            {
                file.Reserve();
            }

            Assert.Equal(previous, new UnwrittenStateFile(_folder).Read());
            previous = new byte[length];
            random.NextBytes(previous);
            file.Write(previous);
        }

        Assert.Equal(previous, new UnwrittenStateFile(_folder).Read());
    }

    [Fact]
    public void A_write_that_is_interrupted_at_any_byte_leaves_the_previous_value()
    {
        var file = new UnwrittenStateFile(_folder);
        var path = Path.Combine(_folder, "unwritten-alerts.1");
        file.Write([1, 1, 1]);
        file.Write([2, 2, 2]);
        var before = File.ReadAllBytes(path);
        file.Write([3, 3, 3]);
        var after = File.ReadAllBytes(path);

        for (var length = 0; length < after.Length; length++)
        {
            File.WriteAllBytes(path, [.. after[..length], .. before[length..]]);
            Assert.Equal([2, 2, 2], new UnwrittenStateFile(_folder).Read());
        }
    }

    [Fact]
    public void A_value_above_the_limit_is_refused_and_the_previous_one_is_kept()
    {
        var file = new UnwrittenStateFile(_folder);
        file.Write([1]);

        Assert.Throws<IOException>(() => file.Write(new byte[UnwrittenStateFile.MaxBytes + 1]));
        Assert.Equal([1], file.Read());
    }
}
