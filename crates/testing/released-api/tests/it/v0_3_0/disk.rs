//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_disk::DirEntry
fn DirEntry_members(a: &DirEntry) { match a { DirEntry { name: b0, is_dir: b1 } => { let _: *const String = b0; let _: *const bool = b1; } } }
fn DirEntry_traits(a: Box<DirEntry>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_disk::Disk
fn Disk_open<This: Disk>(this: &This, path: &str, mode: OpenMode) -> std::io::Result<std::sync::Arc<dyn DiskFile>> { <This as Disk>::open(this, path, mode) }
fn Disk_open_uncached<This: Disk>(this: &This, path: &str) -> std::io::Result<std::sync::Arc<dyn DiskFile>> { <This as Disk>::open_uncached(this, path) }
fn Disk_list<This: Disk>(this: &This, dir: &str) -> std::io::Result<Vec<DirEntry>> { <This as Disk>::list(this, dir) }
fn Disk_exists<This: Disk>(this: &This, path: &str) -> std::io::Result<bool> { <This as Disk>::exists(this, path) }
fn Disk_create_dir<This: Disk>(this: &This, path: &str) -> std::io::Result<()> { <This as Disk>::create_dir(this, path) }
fn Disk_rename<This: Disk>(this: &This, from: &str, to: &str) -> std::io::Result<()> { <This as Disk>::rename(this, from, to) }
fn Disk_remove_file<This: Disk>(this: &This, path: &str) -> std::io::Result<()> { <This as Disk>::remove_file(this, path) }
fn Disk_remove_dir<This: Disk>(this: &This, path: &str) -> std::io::Result<()> { <This as Disk>::remove_dir(this, path) }
fn Disk_sync_dir<This: Disk>(this: &This, dir: &str) -> std::io::Result<()> { <This as Disk>::sync_dir(this, dir) }
fn Disk_leads_to<This: Disk>(this: &This, path: &str, file: &dyn DiskFile) -> std::io::Result<bool> { <This as Disk>::leads_to(this, path, file) }
fn Disk_space<This: Disk>(this: &This) -> std::io::Result<Option<Space>> { <This as Disk>::space(this) }
fn Disk_give_way<This: Disk>(this: &This, again: bool) -> bool { <This as Disk>::give_way(this, again) }
fn Disk_supertraits<This: Disk>(a: This) -> impl Send + Sync { a }
const _: () = { struct Own<This>(*const This); impl<This: Disk> Disk for Own<This> where Self: Send + Sync { fn open(self: &Self, path: &str, mode: OpenMode) -> std::io::Result<std::sync::Arc<dyn DiskFile>> { loop {} } fn list(self: &Self, dir: &str) -> std::io::Result<Vec<DirEntry>> { loop {} } fn exists(self: &Self, path: &str) -> std::io::Result<bool> { loop {} } fn create_dir(self: &Self, path: &str) -> std::io::Result<()> { loop {} } fn rename(self: &Self, from: &str, to: &str) -> std::io::Result<()> { loop {} } fn remove_file(self: &Self, path: &str) -> std::io::Result<()> { loop {} } fn remove_dir(self: &Self, path: &str) -> std::io::Result<()> { loop {} } fn sync_dir(self: &Self, dir: &str) -> std::io::Result<()> { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: Disk> Disk for Own<This> where Self: Send + Sync { fn open(self: &Self, path: &str, mode: OpenMode) -> std::io::Result<std::sync::Arc<dyn DiskFile>> { loop {} } fn list(self: &Self, dir: &str) -> std::io::Result<Vec<DirEntry>> { loop {} } fn exists(self: &Self, path: &str) -> std::io::Result<bool> { loop {} } fn create_dir(self: &Self, path: &str) -> std::io::Result<()> { loop {} } fn rename(self: &Self, from: &str, to: &str) -> std::io::Result<()> { loop {} } fn remove_file(self: &Self, path: &str) -> std::io::Result<()> { loop {} } fn remove_dir(self: &Self, path: &str) -> std::io::Result<()> { loop {} } fn sync_dir(self: &Self, dir: &str) -> std::io::Result<()> { loop {} } fn open_uncached(self: &Self, path: &str) -> std::io::Result<std::sync::Arc<dyn DiskFile>> { loop {} } fn leads_to(self: &Self, path: &str, file: &dyn DiskFile) -> std::io::Result<bool> { loop {} } fn space(self: &Self) -> std::io::Result<Option<Space>> { loop {} } fn give_way(self: &Self, again: bool) -> bool { loop {} } } };
fn Disk_dyn(_: &dyn Disk) {  }

// headwater_disk::DiskFile
fn DiskFile_len<This: DiskFile>(this: &This) -> std::io::Result<u64> { <This as DiskFile>::len(this) }
fn DiskFile_is_empty<This: DiskFile>(this: &This) -> std::io::Result<bool> { <This as DiskFile>::is_empty(this) }
fn DiskFile_read_at<This: DiskFile>(this: &This, buf: &mut [u8], position: u64) -> std::io::Result<usize> { <This as DiskFile>::read_at(this, buf, position) }
fn DiskFile_read_cached_at<This: DiskFile>(this: &This, buf: &mut [u8], position: u64) -> std::io::Result<Option<usize>> { <This as DiskFile>::read_cached_at(this, buf, position) }
fn DiskFile_write_at<This: DiskFile>(this: &This, data: &[u8], position: u64) -> std::io::Result<()> { <This as DiskFile>::write_at(this, data, position) }
fn DiskFile_write_vectored_at<This: DiskFile>(this: &This, parts: &[std::io::IoSlice<'_>], position: u64) -> std::io::Result<()> { <This as DiskFile>::write_vectored_at(this, parts, position) }
fn DiskFile_truncate<This: DiskFile>(this: &This, len: u64) -> std::io::Result<()> { <This as DiskFile>::truncate(this, len) }
fn DiskFile_sync_data<This: DiskFile>(this: &This) -> std::io::Result<()> { <This as DiskFile>::sync_data(this) }
fn DiskFile_allocate<This: DiskFile>(this: &This, len: u64) -> std::io::Result<()> { <This as DiskFile>::allocate(this, len) }
fn DiskFile_reserve<This: DiskFile>(this: &This, len: u64) -> std::io::Result<()> { <This as DiskFile>::reserve(this, len) }
fn DiskFile_modified_ms<This: DiskFile>(this: &This) -> std::io::Result<Option<i64>> { <This as DiskFile>::modified_ms(this) }
fn DiskFile_set_modified_ms<This: DiskFile>(this: &This, modified_ms: i64) -> std::io::Result<()> { <This as DiskFile>::set_modified_ms(this, modified_ms) }
fn DiskFile_as_any<'this, This: DiskFile>(this: &'this This) -> (&'this dyn std::any::Any,) { let returned = (<This as DiskFile>::as_any(this),); returned }
fn DiskFile_as_bytes<'this, This: DiskFile>(this: &'this This) -> Option<&'this [u8]> { <This as DiskFile>::as_bytes(this) }
fn DiskFile_supertraits<This: DiskFile>(a: This) -> impl Send + Sync { a }
const _: () = { struct Own<This>(*const This); impl<This: DiskFile> DiskFile for Own<This> where Self: Send + Sync { fn len(self: &Self) -> std::io::Result<u64> { loop {} } fn read_at(self: &Self, buf: &mut [u8], position: u64) -> std::io::Result<usize> { loop {} } fn write_at(self: &Self, data: &[u8], position: u64) -> std::io::Result<()> { loop {} } fn write_vectored_at(self: &Self, parts: &[std::io::IoSlice<'_>], position: u64) -> std::io::Result<()> { loop {} } fn truncate(self: &Self, len: u64) -> std::io::Result<()> { loop {} } fn sync_data(self: &Self) -> std::io::Result<()> { loop {} } fn allocate(self: &Self, len: u64) -> std::io::Result<()> { loop {} } fn reserve(self: &Self, len: u64) -> std::io::Result<()> { loop {} } fn as_any(self: &Self) -> &dyn std::any::Any { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: DiskFile> DiskFile for Own<This> where Self: Send + Sync { fn len(self: &Self) -> std::io::Result<u64> { loop {} } fn read_at(self: &Self, buf: &mut [u8], position: u64) -> std::io::Result<usize> { loop {} } fn write_at(self: &Self, data: &[u8], position: u64) -> std::io::Result<()> { loop {} } fn write_vectored_at(self: &Self, parts: &[std::io::IoSlice<'_>], position: u64) -> std::io::Result<()> { loop {} } fn truncate(self: &Self, len: u64) -> std::io::Result<()> { loop {} } fn sync_data(self: &Self) -> std::io::Result<()> { loop {} } fn allocate(self: &Self, len: u64) -> std::io::Result<()> { loop {} } fn reserve(self: &Self, len: u64) -> std::io::Result<()> { loop {} } fn as_any(self: &Self) -> &dyn std::any::Any { loop {} } fn is_empty(self: &Self) -> std::io::Result<bool> { loop {} } fn read_cached_at(self: &Self, buf: &mut [u8], position: u64) -> std::io::Result<Option<usize>> { loop {} } fn modified_ms(self: &Self) -> std::io::Result<Option<i64>> { loop {} } fn set_modified_ms(self: &Self, modified_ms: i64) -> std::io::Result<()> { loop {} } fn as_bytes(self: &Self) -> Option<&[u8]> { loop {} } } };
fn DiskFile_dyn(_: &dyn DiskFile) {  }

// headwater_disk::OpenMode
fn OpenMode_members(a: &OpenMode) { match a { OpenMode::Existing => {  } OpenMode::Create => {  } OpenMode::CreateNew => {  } } }
fn OpenMode_traits(a: Box<OpenMode>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_disk::Space
fn Space_members(a: &Space) { match a { Space { total: b0, free: b1 } => { let _: *const u64 = b0; let _: *const u64 = b1; } } }
fn Space_traits(a: Box<Space>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }
