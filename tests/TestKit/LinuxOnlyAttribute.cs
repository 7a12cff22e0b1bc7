namespace ClusterMonitor.TestKit;

/// <summary>Marks a test, class or assembly that <see cref="PlatformTestFramework"/> skips on other operating systems.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class LinuxOnlyAttribute : Attribute;
