namespace ClusterMonitor.Seed.Tests;

/// <summary>Base class for tests that need a temporary data directory.</summary>
public abstract class DataFolderTestBase : IDisposable
{
    private protected DataFolder Folder { get; } = new(Directory.CreateTempSubdirectory("seed-test-").FullName);

    public void Dispose()
    {
        TemporaryFolder.Delete(Folder.Path);
        GC.SuppressFinalize(this);
    }
}
