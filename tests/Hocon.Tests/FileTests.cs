using System.Diagnostics;
using System.Text;

namespace Hocon.Tests;

/// <summary>Tests reading configuration from disk, including encodings and special files.</summary>
public sealed class FileTests : IDisposable
{
    private const string Settings = "# Büro\r\nplace = \"Zürich\" # größer\r\n";

    private readonly TemporaryFolder _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("utf-8", false)]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    public void Reads_UTF8_and_encodings_identified_by_a_byte_order_mark(string encoding, bool withBom)
    {
        var textEncoding = Encoding.GetEncoding(encoding);
        byte[] bom = withBom ? textEncoding.GetPreamble() : [];
        Assert.Equal("{place:Zürich}", ParseBytes([.. bom, .. textEncoding.GetBytes(Settings)]));
    }

    [Fact]
    public void Rejects_invalid_UTF8_with_its_position_except_in_comments()
    {
        var error = Assert.Throws<HoconException>(() => ParseBytes(Encoding.Latin1.GetBytes(Settings)));
        Assert.Equal((2, 11), (error.Origin.Line, error.Origin.Column));
        Assert.Contains("save the file as UTF-8", error.Message, StringComparison.Ordinal);

        Assert.Equal("{a:1}", ParseBytes(Encoding.Latin1.GetBytes("# Büro\na = 1 // größer")));
        Assert.Contains(
            "invalid UTF-8",
            Assert.Throws<HoconException>(() => ParseBytes(Encoding.Unicode.GetBytes(Settings))).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    [LinuxOnly]
    public void Rejects_a_device_with_unbounded_content()
    {
        var error = Assert.Throws<HoconException>(() => HoconFile.Read("/dev/zero", _ => null));
        Assert.StartsWith("/dev/zero: cannot read file: the file exceeds the limit of", error.Message, StringComparison.Ordinal);
    }

    [Slow]
    [Theory]
    [InlineData("include \"pipe\"")]
    [InlineData("include required(file(\"pipe\"))")]
    public async Task Rejects_an_included_pipe_that_has_no_writer(string text)
    {
        using (var mkfifo = Process.Start("mkfifo", _directory.File("pipe")))
        {
            mkfifo.WaitForExit();
        }

        File.WriteAllText(_directory.File("main.conf"), text);
        Assert.Contains(
            "timed out waiting for a writer on the named pipe",
            Assert.Throws<HoconException>(() => HoconFile.Read(_directory.File("main.conf"), _ => null)).Message,
            StringComparison.Ordinal);

        // A read that timed out must not consume data that is written later. The writer uses a dedicated thread because a busy thread pool
        // could start it too late.
        var writeTask = Task.Factory.StartNew(
            () => File.WriteAllText(_directory.File("pipe"), "a = 1"),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        Assert.Equal("{a:1}", HoconFile.Read(_directory.File("main.conf"), _ => null).ToCompactString());
        await writeTask;
    }

    [Fact]
    public void Expands_a_tilde_to_the_home_directory_in_paths_and_includes()
    {
        File.WriteAllText(_directory.File("main.conf"), "include \"~/other.conf\"");
        File.WriteAllText(_directory.File("other.conf"), "a = 1");

        var home = OperatingSystem.IsWindows() ? "USERPROFILE" : "HOME";
        Assert.Equal("{a:1}", HoconFile.Read("~/main.conf", name => name == home ? _directory.Path : null).ToCompactString());
        Assert.Contains(
            "use an absolute path",
            Assert.Throws<HoconException>(() => HoconFile.Read("~/main.conf", _ => null)).Message,
            StringComparison.Ordinal);
        Assert.Contains(
            "use an absolute path",
            Assert.Throws<HoconException>(() => HoconFile.Read("~bob/main.conf", _ => "/home")).Message,
            StringComparison.Ordinal);
    }

    private string ParseBytes(byte[] content)
    {
        File.WriteAllBytes(_directory.File("test.conf"), content);
        return HoconFile.Read(_directory.File("test.conf"), _ => null).ToCompactString();
    }
}
