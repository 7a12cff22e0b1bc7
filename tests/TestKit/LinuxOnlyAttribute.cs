namespace ClusterMonitor.TestKit;

/// <summary>Marks a test or test class that <see cref="PlatformTestFramework"/> skips on other operating systems.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class LinuxOnlyAttribute : Attribute;
