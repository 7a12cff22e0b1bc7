using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using Microsoft.AspNetCore.Identity;
using Microsoft.Extensions.Options;

namespace ClusterMonitor.Seed.Tests.ControlPlane.Auth;

[LinuxOnly]
public sealed class ManagedPasswordHasherTests
{
    private const int IterationCount = 1000;

    [Theory]
    [InlineData("correct horse")]
    [InlineData("pässwörd 数据库 🔑")]
    public void Each_implementation_verifies_the_hashes_of_the_other(string password)
    {
        IPasswordHasher<string> system =
            new PasswordHasher<string>(Options.Create(new PasswordHasherOptions { IterationCount = IterationCount }));
        IPasswordHasher<string> managed = new ManagedPasswordHasher(IterationCount);
        foreach (var (writer, reader) in new[] { (system, managed), (managed, system) })
        {
            var hash = writer.HashPassword("", password);
            Assert.Equal(PasswordVerificationResult.Success, reader.VerifyHashedPassword("", hash, password));
            Assert.Equal(PasswordVerificationResult.Failed, reader.VerifyHashedPassword("", hash, password + "x"));
            Assert.Equal(PasswordVerificationResult.Failed, reader.VerifyHashedPassword("", hash[..40], password));
        }
    }
}
