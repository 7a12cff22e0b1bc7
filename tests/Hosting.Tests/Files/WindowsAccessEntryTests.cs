namespace ClusterMonitor.Hosting.Tests.Files;

public sealed class WindowsAccessEntryTests
{
    private const string AuthenticatedUsers = "S-1-5-11";
    private const string Users = "S-1-5-32-545";

    // The masks that icacls displays as F, M, RX and (WD,AD,WEA,WA).
    private const int FullControl = 0x1f01ff;
    private const int Modify = 0x1301bf;
    private const int ReadAndExecute = 0x1200a9;
    private const int CreateEntries = 0x116;

    [Theory]
    [InlineData("S-1-1-0", FullControl, true, true, true)]
    [InlineData(AuthenticatedUsers, Modify, true, true, false)]
    [InlineData("S-1-5-21-1-2-3-513", Modify, true, true, false)]
    [InlineData(Users, CreateEntries, true, false, false)]
    [InlineData(Users, ReadAndExecute, false, false, false)]
    [InlineData("S-1-5-32-544", FullControl, false, false, false)]
    [InlineData("S-1-5-21-1-2-3-1513", FullControl, false, false, false)]
    public void Detects_rights_that_let_unprivileged_users_replace_a_program(
        string sid, int accessMask, bool isUnsafeOnProgram, bool isUnsafeOnAncestor, bool isUnsafeOnRoot)
    {
        var entry = new WindowsAccessEntry(sid, accessMask, IsInheritOnly: false);
        Assert.Equal(isUnsafeOnProgram, entry.AllowsTampering(ProgramPathPart.ProgramOrDirectory));
        Assert.Equal(isUnsafeOnAncestor, entry.AllowsTampering(ProgramPathPart.Ancestor));
        Assert.Equal(isUnsafeOnRoot, entry.AllowsTampering(ProgramPathPart.VolumeRoot));
    }

    [Fact]
    public void Ignores_an_inherit_only_entry() =>
        Assert.False(new WindowsAccessEntry(Users, FullControl, IsInheritOnly: true).AllowsTampering(ProgramPathPart.ProgramOrDirectory));
}
