using ClusterMonitor.Hosting.Files;

namespace ClusterMonitor.Hosting.Tests.Files;

[LinuxOnly]
public sealed class PathProbeTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("probe-").FullName;

    public PathProbeTests()
    {
        File.WriteAllText($"{_root}/file", "");
        File.CreateSymbolicLink($"{_root}/dangling", "removed");
        File.CreateSymbolicLink($"{_root}/linked", _root);

        // Unlike file permissions, a symbolic link loop also makes the path inaccessible to root.
        File.CreateSymbolicLink($"{_root}/loop", "loop");
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("file", PathKind.File)]
    [InlineData("dangling", PathKind.File)]
    [InlineData("", PathKind.Directory)]
    [InlineData("linked", PathKind.Directory)]
    [InlineData("missing", PathKind.Missing)]
    [InlineData("missing/file", PathKind.Missing)]
    [InlineData("file/file", PathKind.Missing)]
    [InlineData("loop/file", PathKind.Inaccessible)]
    public void Only_not_found_means_missing(string name, PathKind expected) =>
        Assert.Equal(expected, PathProbe.GetKind($"{_root}/{name}"));

    [Fact]
    public void An_error_names_the_path()
    {
        var path = $"{_root}/loop/file";

        Assert.Contains(path, Assert.Throws<IOException>(() => PathProbe.FileExists(path)).Message, StringComparison.Ordinal);
        Assert.Throws<IOException>(() => PathProbe.DirectoryExists($"{_root}/dangling"));
        Assert.Equal(FileStamp.Unreadable, FileStamp.FromPath(path));
    }
}
